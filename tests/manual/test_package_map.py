"""The map of the packages, and their table in emulators/README.md, are true of the code."""

import re

import pytest

from docs.tools import package_map
from tests.framework.command_line import ROOT
from tests.windows_lacks import need_rust

ROW_OF = {name: row for row, group in enumerate(package_map.GROUPS) for name in group.packages}


def test_the_picture_is_up_to_date():
    assert package_map.FILE.read_text("utf-8") == package_map.draw_map()


def test_the_readme_of_the_package_has_the_groups_of_the_map():
    rows = re.findall(
        r"(?m)^\| (.+) \| (`.+) \|$", (ROOT / "emulators/README.md").read_text("utf-8")
    )
    listed = [(group, re.findall(r"`(\w+)`", folders)) for group, folders in rows]
    assert listed == [(group.name, list(group.packages)) for group in package_map.GROUPS]


def test_every_package_is_on_the_map():
    assert {file.parent.name for file in ROOT.glob("emulators/*/__init__.py")} == set(ROW_OF)


@pytest.mark.slow
def test_no_package_imports_from_a_group_above_it():
    need_rust("grimp")
    import grimp

    graph = grimp.build_graph("emulators", cache_dir=None)
    upward = [
        (lower, upper)
        for lower in ROW_OF
        for upper in ROW_OF
        if ROW_OF[upper] < ROW_OF[lower]
        and graph.direct_import_exists(
            importer=f"emulators.{lower}", imported=f"emulators.{upper}", as_packages=True
        )
    ]
    assert upward == []
