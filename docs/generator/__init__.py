"""The modules of `docs/generate`: one reads the protos, and the others write the generated files."""
