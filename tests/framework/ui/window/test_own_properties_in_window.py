"""Properties of one's own in the window: each has a light, and a mistake never shows as right."""

from tests.framework.ui.window.window_helpers import names_line, settled

SOURCE = """
def always(devices):
    return True

def never(devices):
    return False

def clumsy(devices):
    return 1 / 0
"""


def test_each_property_of_a_file_has_a_light(opened, tmp_path):
    file = tmp_path / "safety.py"
    file.write_text(SOURCE, encoding="utf-8")
    shown = opened(checks=tuple(f"{file}:{name}" for name in ("always", "never", "clumsy")))
    shown.session.request("finish")
    settled(shown.session)
    lights = shown.session.snapshot.lights[:3]
    assert [light.holds for light in lights] == [True, False, None]
    assert names_line(lights[2].text, "safety.py", 9)
    assert "ZeroDivisionError" in lights[2].text
