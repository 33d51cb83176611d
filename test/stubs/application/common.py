"""The application's own module, with the name of a directory of FleetMQ's contract."""

ITEM = b"tea"
