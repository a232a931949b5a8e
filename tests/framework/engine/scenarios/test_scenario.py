import pytest

from emulators.engine.scenarios.byzantine import Liar
from emulators.engine.scenarios.network import Network, scenario_files
from emulators.support.base.errors import UsageError
from tests.framework.command_line import PING, refusal
from tests.manual.pages import blocks_of

MISTAKES = [
    ("loss = 2", "loss: 2 is not a probability from 0 to 1"),
    ('loss = "much"', "loss: 'much' is not a probability"),
    ("los = 0.1", "unknown key los (did you mean loss?)"),
    ('latency = "soon"', "latency: 'soon' is not a number from 0"),
    ('latency = "3:1"', "latency: latency: low is above high"),
    ('latency = { model = "normal", mean = 1 }', "the model normal needs the key deviation"),
    ('topology = "rin"', "'rin' is not one of complete, ring"),
    ('topology = "ring:3"', "ring takes no parameter"),
    ('topology = { shape = "random", radius = 1 }', "the shape random has no key radius"),
    ("[[crash]]\ndevice = 1", "[[crash]] 1: the key at is missing"),
    ('[[crash]]\ndevice = "first"\nat = 1', "[[crash]] 1, device: 'first' is not the index"),
    ("[[crash]]\ndevice = 1\nat = 1\nrecover = 2", "unknown key recover (did you mean recovery?)"),
    ('[[crash]]\ndevice = 1\nat = "5m"', "[[crash]] 1, at: '5m' is not a number"),
    ('[[crash]]\ndevice = 1\nat = 1\ninbox = "keep"', "(did you mean kept?)"),
    ("[crash]\ndevice = 1\nat = 1", "is not a list of tables, each under [[crash]]"),
    ("[[partition]]\nheal = 3", "it needs either the key groups or the key link"),
    ("[[partition]]\ngroups = [[0, 1], [1]]", "a device can be in only one group"),
    ("[[partition]]\nlink = [3, 3]", "link: [3, 3] is not two devices, such as [0, 9]"),
    ("[[partition]]\ngroups = [[0]]\nhold = true", "hold needs the key heal"),
    ("[[partition]]\ngroups = [[0]]\nstart = 9\nheal = 3", "partition begins at 9 and ends at 3"),
    ('[[pause]]\ndevice = 1\nfrom = "1s"\nto = "10r"', "device 1 begins at 1s and ends at 10r"),
    ("[[pause]]\ndevice = 1", "[[pause]] 1: it needs the key to"),
    ("[[pause]]\ndevice = 1\nfactor = 0.5", "factor: 0.5 is not a number from 1 to 1000"),
    ("[[link]]\nfrom = 0", "[[link]] 1: it has no effect"),
    ('[[corrupt]]\nmessage = "Vote"', "[[corrupt]] 1: the key probability is missing"),
    ("[[corrupt]]\nprobability = 1\nvalues = []", "[] is not a list of at least one value"),
    ("[[byzantine]]\ndevice = 1", "it needs either the key behaviour or the key class"),
    ('[[byzantine]]\ndevice = 1\nclass = "Traitor"', "'Traitor' is not a class written as"),
    ('[[byzantine]]\ndevice = 1\nbehaviour = "silence"', "(did you mean silent?)"),
    ("loss = ", "net.toml is not valid TOML: Invalid value (at "),
    ('title = "S\udcf8ren"', "net.toml, line 1 is not UTF-8: save the file"),
    ("\udcff\x00", "net.toml is not valid TOML: "),
    ('latency = { model = "constant", value = 1, mean = 2 }', "the model constant has no key mean"),
    ('latency = { model = "uniform", low = 3, high = 1 }', "low is above high"),
    ("latency = { mean = 3 }", "the key model is missing"),
    ('topology = { file = "" }', "topology: file is empty"),
    ("title = 3", "title: 3 is not a string in quotes"),
]


def test_an_empty_title_is_no_title():
    assert Network.parse({"title": "", "loss": 0.1}) == Network.parse({"loss": 0.1})


@pytest.mark.parametrize("key", ["message", "field"])
def test_an_empty_name_in_a_corruption_is_the_default(key):
    with_name = Network.parse({"corrupt": [{"probability": 1, key: ""}]})
    assert with_name == Network.parse({"corrupt": [{"probability": 1}]})


@pytest.mark.parametrize(
    ("option", "complaint"),
    [("--file", "is empty"), ("--latency", "'' is not a number")],
)
def test_an_empty_option_is_called_empty(option, complaint):
    assert complaint in refusal(*PING, option, "")


@pytest.mark.parametrize(("text", "complaint"), MISTAKES, ids=range(len(MISTAKES)))
def test_a_mistake_is_told_in_one_line_that_names_the_file(tmp_path, text, complaint):
    file = tmp_path / "net.toml"
    file.write_text(text, encoding="utf-8", errors="surrogateescape")
    with pytest.raises(UsageError) as error:
        Network.load(file)
    line = str(error.value)
    assert complaint in line
    assert "net.toml" in line
    assert "\n" not in line


@pytest.mark.parametrize("name", list(scenario_files()))
def test_a_shipped_scenario_has_a_title_does_something_and_survives_being_recorded(name):
    network = Network.load(name)
    assert network.title
    assert network
    assert not Network(title=network.title)
    assert Network.parse(network.plain(), "the recording") == network


def test_edges_are_read_from_a_file_beside_the_scenario_of_the_document(tmp_path):
    block = blocks_of("docs/reference/scenarios.md", "toml")[0].text
    file = tmp_path / "net.toml"
    file.write_text(block, encoding="utf-8")
    network = Network.load(file)
    with pytest.raises(UsageError) as unknown:
        Network.parse({"nothing": 0})
    keys = set(str(unknown.value).partition("choose from ")[2].split(", "))
    assert set(network.plain()) == keys - {"fifo", "delay_self"}  # as usual
    network.validate(4)
    (tmp_path / "edges.txt").write_text("0 1\n1 2\n")
    file.write_text('topology = { file = "edges.txt" }')
    network = Network.load(file)
    assert network.plain()["topology"]["edges"] == [[0, 1], [1, 2]]
    assert Network.parse(network.plain()) == network


def test_a_class_is_recorded_by_its_name():
    network = Network.parse({"byzantine": [{"device": 1, "class": Liar}]})
    assert network.plain()["byzantine"][0]["class"] == "emulators.network.byzantine:Liar"
