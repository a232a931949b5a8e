"""Which blocks are in the tree of all chains."""

from emulators.views.visualization.block_tree import Block, build_block_tree

CHAIN = [("a", ""), ("b", "a")]


def test_a_branch_that_has_lost_stays_in_the_tree():
    lost = Block("c", "a", 1, miner=1)
    assert lost in build_block_tree([CHAIN, CHAIN], {"c": 1}, [lost])


def test_a_longer_chain_that_no_device_holds_is_left_out():
    forged = Block("c", "b", 2, miner=1)
    assert forged not in build_block_tree([CHAIN, CHAIN], {"c": 1}, [forged])
