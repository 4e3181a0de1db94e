"""Fills the databases that `freeze` records. A scene with its own frozen folder also has the probe for it."""
