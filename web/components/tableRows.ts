/** Filtering, sorting and pagination of table rows. */

export type CellValue = string | number | null | undefined;
type ValueOf<Row> = (row: Row) => CellValue;

const collator = new Intl.Collator("en", { numeric: true });

/** Returns the rows whose values contain every word of `filter`, ignoring case. */
export function filterRows<Row>(
	rows: readonly Row[],
	values: readonly ValueOf<Row>[],
	filter: string,
): readonly Row[] {
	const words = filter.toLowerCase().split(/\s+/).filter(Boolean);
	if (words.length === 0) return rows;
	return rows.filter((row) => {
		const text = values
			.map((value) => value(row))
			.join(" ")
			.toLowerCase();
		return words.every((word) => text.includes(word));
	});
}

/**
 * Sorts rows stably. `site-2` comes before `site-10`, and rows without a value come last in either direction.
 */
export function sortRows<Row>(rows: readonly Row[], value: ValueOf<Row>, isDescending: boolean): Row[] {
	const sign = isDescending ? -1 : 1;
	return rows
		.map((row) => ({ row, key: value(row) ?? null }))
		.sort(({ key: a }, { key: b }) => {
			if (a === null || b === null) return Number(a === null) - Number(b === null);
			return (
				sign * (typeof a === "number" && typeof b === "number" ? a - b : collator.compare(`${a}`, `${b}`))
			);
		})
		.map(({ row }) => row);
}

/** Returns page `wanted`, counted from 0, or the last page if there are too few rows. */
export function pageOf<Row>(rows: readonly Row[], wanted: number, size: number) {
	const last = Math.max(0, Math.ceil(rows.length / size) - 1);
	const index = Math.max(0, Math.min(wanted, last));
	return { index, last, offset: index * size, rows: rows.slice(index * size, (index + 1) * size) };
}
