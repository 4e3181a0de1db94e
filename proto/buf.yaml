# Rules for `buf`, which `.ci/run` uses. The build itself does not need it.
version: v2
lint:
  use:
    - STANDARD
    - COMMENTS
  ignore:
    # Google's file, as it is.
    - google
breaking:
  use:
    - FILE
