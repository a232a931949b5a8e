"""Lays out the network view: the devices, their annotations, their links and their messages.

The work has two phases. First, `board` draws everything that does not depend on the size of the
view, often in several variants. A page stores these boards, so the names of their classes and
fields are part of its JSON. Second, `layout` chooses among the variants and places them in a frame.
The player repeats this phase in TypeScript, because a page can be resized.

===========  ===================================  ===========================================
Subject      Drawn for the board by               Placed in the frame by
===========  ===================================  ===========================================
devices      `stage`, `discs`                     `placement`
annotations  `cards`                              `card_layout`, `detail_panel`
tables       `column_table`                       `table_layout`
links        `links`, `pills`                     `link_layout`, `curves`, `link_labels`
===========  ===================================  ===========================================

In the lecture view, a run whose topology does not matter has a table without links instead:
`lane_board` is its first phase, and `lane_table` its second.
"""
