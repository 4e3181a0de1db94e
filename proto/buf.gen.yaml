# Generates code for the API. It needs buf and protoc, but no network. From the root of the repository:
#
#   cd proto && buf generate --output ..
#
# That writes the messages to gen/LANGUAGE. For gRPC stubs, and for Go, install the plugins of your language and
# uncomment their lines. docs/api/gateway.md lists the packages that the generated code needs.
version: v2
inputs:
  # razz/record is the storage format. Clients do not need it, and some of its files and messages have the same names.
  - directory: .
    paths: [razz/dealer]
plugins:
  # Without base_namespace, all files share one folder, and buf drops those whose name is taken.
  - { protoc_builtin: csharp, out: gen/csharp, opt: base_namespace= }
  # - { local: grpc_csharp_plugin, out: gen/csharp }

  # The other languages get google/api/field_behavior.proto from a package.
  - { protoc_builtin: cpp, out: gen/cpp, include_imports: true }
  # - { local: grpc_cpp_plugin, out: gen/cpp }

  # The API is one Go package, so it works under any import path in your module.
  # - { local: protoc-gen-go, out: gen/go, opt: paths=source_relative }
  # - { local: protoc-gen-go-grpc, out: gen/go, opt: paths=source_relative }

  - { protoc_builtin: java, out: gen/java }
  # - { local: protoc-gen-grpc-java, out: gen/java }

  - { protoc_builtin: php, out: gen/php }
  # - { local: grpc_php_plugin, out: gen/php }

  - { protoc_builtin: ruby, out: gen/ruby }
  # - { local: grpc_ruby_plugin, out: gen/ruby }
