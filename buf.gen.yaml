version: v2
clean: true
plugins:
  - local: protoc-gen-es
    out: gen/es
    opt:
      - target=ts
      - import_extension=ts
      - erasable_syntax=true
  - local: [node, scripts/fields-plugin.ts]
    out: gen/fields
    strategy: all
    opt:
      - target=ts
