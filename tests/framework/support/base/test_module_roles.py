"""The roles that the framework's modules declare."""

import ast
import os
import sys
from pathlib import Path
from types import ModuleType

import pytest

from emulators.support.base.module_roles import ModuleRole, file_has_role, module_has_role
from emulators.support.bootstrap.file_locations import PACKAGE_DIR
from emulators.teaching.classroom.batch.tamper_detection import find_changes, take_snapshot

ROLE = ModuleRole.RUNS_DEVICES


@pytest.fixture
def add_module(monkeypatch):
    def add(name, **namespace):
        module = ModuleType(name)
        vars(module).update(namespace)
        monkeypatch.setitem(sys.modules, name, module)
        return module

    return add


def framework_file(*parts):
    return os.path.join(PACKAGE_DIR, "sample", *parts)


@pytest.mark.parametrize("file", ["__init__.py", "module.py", os.path.join("inner", "module.py")])
def test_package_gives_its_roles_to_its_files(add_module, file):
    add_module("emulators.sample", __roles__=("runs_devices",))
    assert file_has_role(framework_file(file), ROLE)


def test_module_replaces_the_roles_of_its_package(add_module):
    add_module("emulators.sample", __roles__=("runs_devices",))
    add_module("emulators.sample.module", __roles__=("holds_run",))
    roles = [role for role in ModuleRole if module_has_role("emulators.sample.module", role)]
    assert roles == [ModuleRole.HOLDS_RUN]


def test_role_is_found_after_a_lookup_during_the_import(add_module):
    module = add_module("emulators.sample")
    assert not file_has_role(framework_file("__init__.py"), ROLE)
    module.__roles__ = ("runs_devices",)
    assert file_has_role(framework_file("__init__.py"), ROLE)


def test_path_with_dots_has_the_same_role(add_module):
    add_module("emulators.sample", __roles__=("runs_devices",))
    assert file_has_role(framework_file(os.pardir, "sample", "module.py"), ROLE)


def test_student_module_cannot_declare_a_role(add_module, tmp_path):
    file = str(tmp_path / "homework.py")
    add_module("homework", __file__=file, __roles__=("runs_devices",))
    assert not file_has_role(file, ROLE)
    assert not module_has_role("homework", ROLE)


def test_code_without_a_file_has_no_role():
    assert not any(file_has_role("<string>", role) for role in ModuleRole)


def test_declared_roles_are_the_defined_ones():
    declared = set()
    for file in Path(PACKAGE_DIR).rglob("*.py"):
        source = file.read_text("utf-8")
        statements = ast.parse(source).body if "__roles__" in source else []
        for statement in statements:
            if isinstance(statement, ast.Assign) and ast.unparse(statement.targets) == "__roles__":
                declared.update(ast.literal_eval(statement.value))
    assert declared == set(ModuleRole)


def test_changed_roles_count_as_tampering(add_module):
    module = add_module("emulators.sample", __roles__=("runs_devices",))
    snapshot = take_snapshot()
    module.__roles__ = ()
    assert "emulators.sample.__roles__" in find_changes(snapshot)


def test_added_roles_count_as_tampering(add_module):
    module = add_module("emulators.sample")
    snapshot = take_snapshot()
    module.__roles__ = ("calls_suite",)
    assert "emulators.sample.__roles__" in find_changes(snapshot)
