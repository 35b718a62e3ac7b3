/** If a table is accepted with and without a person, everybody else is read alike. */
import fc from "fast-check";
import { expect, it } from "vitest";
import { AlthingError } from "../../../crypto/error.ts";
import { codeOf } from "../../../src/data/features/cellCodes.ts";
import { decideFormats, evidenceIn, type FormatRequest } from "../../../src/data/formats/decideFormats.ts";

type Row = readonly [person: string, first: string, second: string];

const NUMBER = { kind: "number", name: "", bounds: [0, 1e7] } as const;
const DATE = { kind: "date", name: "", bounds: ["2000-01-01", "2040-01-01"] } as const;
const CELLS = {
	number: ["", "7", "1.234", "1,234", "1.5", "1,5", "1.234,5", "x"],
	date: [
		"",
		"2024-01-02",
		"02.01.2024",
		"02/01/2024",
		"25.01.2024",
		"01.25.2024",
		"01/25/2024",
		"02/01/24",
		"35/01/02",
	],
};

const textsOf = (rows: readonly Row[]) => ({
	columns: ["id", "a", "b"].map((name) => ({ name, holds: "texts" as const })),
	async *chunks(places: readonly number[]) {
		yield places.map((place) => rows.map((row) => row[place]!));
	},
});

/** Returns the values of `others`, or undefined if the table is refused. Its rows are two shards. */
async function read(
	rows: readonly Row[],
	others: readonly Row[],
	as: object | undefined,
	more: Partial<FormatRequest> = {},
) {
	const columns = ["a", "b"].map((name, i) => ({ place: i + 1, name, as: as as never }));
	const decided = await decideFormats({
		...{ source: "table", texts: textsOf(rows), columns, stated: {}, pointConvention: "weak", ...more },
		person: { place: 0, name: "id" },
		oneRowEach: as
			? undefined
			: textsOf(rows.filter(([id], i) => rows.findIndex((row) => row[0] === id) === i)),
		async gather(request, take) {
			for (const shard of [rows.slice(0, -1), rows.slice(-1)])
				take(structuredClone(await evidenceIn(textsOf(shard), request)));
		},
	}).catch((error) => (error instanceof AlthingError ? undefined : Promise.reject(error)));
	if (decided === undefined) return undefined;
	const formatOf = (name: string) => decided.formats.find(({ column }) => column === name);
	return columns.map(({ place, name }) =>
		others.flatMap((row) =>
			(as ? [as] : [NUMBER, DATE]).map((kind) => codeOf(kind as never, formatOf(name))(row[place]!)),
		),
	);
}

it("asks for the order of dates that only one person shows", async () => {
	const others: Row[] = [["1", "02.01.2024", ""]];
	const shown = (...ids: string[]) =>
		read([...others, ...ids.map((id): Row => [id, "01.25.2024", ""])], others, DATE);
	expect(await shown("17", "017")).toBeUndefined();
	expect((await shown("17", "18"))?.[0]).toEqual([Date.UTC(2024, 1, 1) / 864e5]);
});

it.each([NUMBER, DATE])("holds for any columns of the kind $kind", async (column) => {
	const cell = fc.constantFrom(...CELLS[column.kind]);
	const rowsOf = (person: fc.Arbitrary<string>, maxLength: number) =>
		fc
			.array(fc.tuple(person, cell, cell, fc.constantFrom(1, 1, 2, 30)), { maxLength })
			.map((runs) => runs.flatMap(([id, a, b, times]) => Array<Row>(times).fill([id, a, b])));
	const settings = fc.record({
		pointConvention: fc.constantFrom("none", "weak", "firm"),
		stated: fc.constantFrom({}, {}, { decimal: "comma" as const }),
	});
	let compared = 0;
	const property = fc.asyncProperty(
		rowsOf(fc.constantFrom("1", "2", "3"), 3),
		rowsOf(fc.constant("9"), 2),
		fc.constantFrom(column, { ...column, unreadable: "missing" }, undefined),
		settings,
		async (others, own, as, more) => {
			// Without bounds, a two-digit year is never read as a date.
			fc.pre(as !== undefined || !/\/\d\d(?:,|$)/.test([...others, ...own].join()));
			const [before, after] = [
				await read(others, others, as, more),
				await read([...others, ...own], others, as, more),
			];
			if (before === undefined || after === undefined) return;
			compared++;
			expect(after).toEqual(before);
		},
	);
	await fc.assert(property, { seed: 51, numRuns: 1000 });
	expect(compared).toBeGreaterThan(100);
});
