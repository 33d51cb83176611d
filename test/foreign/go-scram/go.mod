module example.com/login

go 1.27

require github.com/xdg-go/scram v1.4.1

require (
	github.com/xdg-go/stringprep v1.0.5 // indirect
	golang.org/x/text v0.45.0 // indirect
)
