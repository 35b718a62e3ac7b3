/**
 * A table with sorting, filtering and pagination. Only the current page is rendered, so long lists stay fast.
 */
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { formatCount, MISSING } from "../format.ts";
import { Empty } from "./states.tsx";
import { type CellValue, filterRows, pageOf, sortRows } from "./tableRows.ts";

export interface Column<Row> {
	readonly title: string;
	/** The value to sort and filter by. A column without one supports neither. */
	readonly value?: (row: Row) => CellValue;
	/** Default: the value. */
	readonly cell?: (row: Row) => ComponentChildren;
	/** Aligned to the right. */
	readonly numeric?: boolean;
	/** Hidden on small screens. */
	readonly secondary?: boolean;
}

interface Sort {
	/** A column's title. */
	readonly by: string;
	readonly descending?: boolean;
}

interface TableProps<Row> {
	/** The accessible name, which must be unique on the page. */
	readonly label: string;
	readonly rows: readonly Row[];
	readonly columns: readonly Column<Row>[];
	readonly rowKey: (row: Row) => string | number;
	/** The initial sort. Default: the order of `rows`. */
	readonly sort?: Sort;
	/** Whether to show a filter box. Default: with more than ten rows. */
	readonly filterable?: boolean;
	readonly pageSize?: number;
	/** Shown when there are no rows. */
	readonly empty?: ComponentChildren;
	/** Additional controls next to the filter. */
	readonly tools?: ComponentChildren;
}

export function Table<Row>(props: TableProps<Row>) {
	const { label, rows, columns, pageSize = 25, tools } = props;
	const [sort, setSort] = useState(props.sort);
	const [filter, setFilter] = useState("");
	const [wanted, setWanted] = useState(0);
	const hasFilter = filter !== "" || (props.filterable ?? rows.length > 10);
	const values = columns.flatMap(({ value }) => value ?? []);
	const found = filterRows(rows, values, filter);
	const sortValue = columns.find(({ title }) => title === sort?.by)?.value;
	const page = pageOf(sortValue ? sortRows(found, sortValue, !!sort?.descending) : found, wanted, pageSize);
	const sortBy = (by: string) => {
		setSort({ by, descending: sort?.by === by && !sort.descending });
		setWanted(0);
	};
	return (
		<div class="table">
			{(hasFilter || tools) && (
				<div class="row">
					{hasFilter && (
						<input
							type="search"
							placeholder="Filter"
							aria-label={`Filter ${label}`}
							value={filter}
							onInput={(event) => {
								setFilter(event.currentTarget.value);
								setWanted(0);
							}}
						/>
					)}
					{tools}
					<span class="muted" role="status">
						{filter && `${formatCount(found.length)} of ${formatCount(rows.length)} match`}
					</span>
				</div>
			)}
			{found.length === 0 ? (
				<Empty>{rows.length === 0 ? (props.empty ?? "Nothing yet.") : "Nothing matches the filter."}</Empty>
			) : (
				<Grid {...props} rows={page.rows} order={sort} onSort={sortBy} />
			)}
			{page.last > 0 && <Pager label={label} page={page} total={found.length} onTurn={setWanted} />}
		</div>
	);
}

function Grid<Row>(
	props: TableProps<Row> & { readonly order: Sort | undefined; readonly onSort: (by: string) => void },
) {
	const { label, rows, columns, rowKey, order, onSort } = props;
	const direction = order?.descending ? "descending" : "ascending";
	const classes = columns.map((one) => `${one.numeric ? "numeric" : ""} ${one.secondary ? "secondary" : ""}`);
	return (
		// biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be in reach of the keyboard (WCAG 2.1.1)
		<section class="scroll" tabIndex={0} aria-label={`${label}, table`}>
			<table aria-label={label}>
				<thead>
					<tr>
						{columns.map(({ title, value }, at) => (
							<th
								key={title}
								scope="col"
								class={classes[at]}
								aria-sort={order?.by === title ? direction : undefined}
							>
								{value ? (
									<button type="button" onClick={() => onSort(title)}>
										{title}
									</button>
								) : (
									title
								)}
							</th>
						))}
					</tr>
				</thead>
				<tbody>
					{rows.map((row) => (
						<tr key={rowKey(row)}>
							{columns.map(({ title, value, cell = value }, at) => (
								<td key={title} class={classes[at]}>
									{cell?.(row) ?? MISSING}
								</td>
							))}
						</tr>
					))}
				</tbody>
			</table>
		</section>
	);
}

function Pager(props: {
	readonly label: string;
	readonly page: ReturnType<typeof pageOf>;
	readonly total: number;
	readonly onTurn: (index: number) => void;
}) {
	const { index, last, offset, rows } = props.page;
	// Avoid `disabled`, which would drop the focus on the last page.
	return (
		<nav class="row end" aria-label={`Pages of ${props.label}`}>
			<span class="muted" role="status">
				{formatCount(offset + 1)}–{formatCount(offset + rows.length)} of {formatCount(props.total)}
			</span>
			<button type="button" aria-disabled={index === 0} onClick={() => props.onTurn(index - 1)}>
				Previous
			</button>
			<button
				type="button"
				aria-disabled={index === last}
				onClick={() => props.onTurn(Math.min(last, index + 1))}
			>
				Next
			</button>
		</nav>
	);
}
