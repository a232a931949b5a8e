const table = document.getElementById("student-table");
const filter = document.getElementById("filter");
const rows = [...table.tBodies[0].rows];

/** Sort the students by a column, or reverse that order. Empty cells always come last. */
function sortBy(header) {
  const isAscending = header.ariaSort !== "ascending";
  for (const other of header.parentElement.cells) other.ariaSort = null;
  header.ariaSort = isAscending ? "ascending" : "descending";
  const { compare } = new Intl.Collator(undefined, { numeric: true });
  const read = (row) => row.cells[header.cellIndex].firstChild?.textContent ?? "";
  const sortedRows = rows.toSorted((first, second) => {
    const [a, b] = [read(first), read(second)];
    if (a === "" || b === "") return (a === "") - (b === "");
    const order = Number.isNaN(a - b) ? compare(a, b) : a - b;
    return isAscending ? order : -order;
  });
  table.tBodies[0].append(...sortedRows);
}

/** Show only the students behind a count in the table of cases, or all if there is no `link`. */
function showStudents(link) {
  for (const row of rows) {
    row.hidden = Boolean(link) && row.dataset.outcomes[link.dataset.case] !== link.dataset.outcome;
  }
  filter.hidden = !link;
  filter.firstChild.textContent = link?.title ?? "";
}

/** Copy a comment to the clipboard. If the browser refuses, the comment is at least selected. */
async function copyComment(button) {
  const comment = button.previousElementSibling;
  getSelection().selectAllChildren(comment);
  await navigator.clipboard.writeText(comment.textContent);
  button.textContent = "Copied";
  setTimeout(() => (button.textContent = "Copy"), 2000);
}

document.addEventListener("click", ({ target }) => {
  if (target.matches("#student-table th button")) sortBy(target.parentElement);
  if (target.matches("[data-case]")) showStudents(target);
  if (target.matches("#filter button")) showStudents(null);
  if (target.matches(".copy")) copyComment(target);
});
