"""The columns of the SQL views. `tests/system/views/` checks their rows, on the data of every release."""

import re

from harness.sandbox import role_creation

COLUMNS = """
    SELECT json_object_agg(
        column_name, json_build_object('position', ordinal_position, 'type', udt_name) ORDER BY ordinal_position
    )
    FROM information_schema.columns WHERE table_schema = 'razz_views' AND table_name = '{view}'
"""


def view_names(product):
    return re.findall(r"(?m)^CREATE OR REPLACE VIEW (\w+)", (product.deploy / "views.sql").read_text())


def columns(sandbox, views):
    """The position and type of each column. If either changes, the script cannot replace an installed view."""
    sandbox.restore()
    sandbox.execute(role_creation("razz_analyst"))
    ended = sandbox.tool("psql", sandbox.database, "-X", "-f", sandbox.product.deploy / "views.sql")
    assert ended.returncode == 0, ended.stdout + ended.stderr

    for view in views:
        (found,) = sandbox.column(COLUMNS.format(view=view))
        yield found
