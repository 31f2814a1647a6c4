"""The warning about an even number of nodes, for the commands that create a venue."""

from oms.cli.texts import say


def warn_if_even(node_count: int) -> None:
    """Print a warning if one node fewer would tolerate the same number of failures."""
    if node_count % 2:
        return
    majority = node_count // 2 + 1
    say(
        f"warning: {node_count} nodes tolerate no more failures than {node_count - 1}, because"
        f" {majority} of them must be running to accept orders. Use three or five nodes."
    )
