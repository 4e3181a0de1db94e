"""The modules of deploy/after-restore."""
