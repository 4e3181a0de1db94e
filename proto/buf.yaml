# Rules for `buf`, which `.ci/run` uses. The build itself does not need it.
#
# No change may break clients of the contract in tests/compat/contract.txtpb. To replace it by the present one:
# tests/clients/npx buf build proto --type razz.dealer.v1 --exclude-source-info --output tests/compat/contract.txtpb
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
