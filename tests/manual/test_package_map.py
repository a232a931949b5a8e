"""The map of the packages, and the table in emulators/README.md, are true of the code."""

import re

from docs.tools import package_map
from tests.framework.command_line import ROOT
from tests.framework.test_house import GROUPS, layer_of


def list_packages(folder):
    return {file.parent.name for file in ROOT.glob(f"{folder}/*/__init__.py")}


def test_the_picture_is_up_to_date():
    assert package_map.FILE.read_text("utf-8") == package_map.draw_map()


def test_the_map_has_the_folders_from_the_top_down():
    folders = [group.name for group in package_map.GROUPS]
    assert {*folders, "monitor", "network"} == list_packages("emulators")
    assert folders == sorted(folders, key=layer_of, reverse=True)


def test_the_map_has_the_packages_of_each_folder():
    drawn = {group.name: set(group.packages) for group in package_map.GROUPS}
    assert all(drawn[name] == list_packages(f"emulators/{name}") for name in GROUPS)


def test_the_readme_has_the_folders_of_the_map():
    listed = re.findall(r"(?m)^\| `(\w+)/` ", (ROOT / "emulators/README.md").read_text("utf-8"))
    assert listed == [group.name for group in package_map.GROUPS]
