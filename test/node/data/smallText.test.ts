import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import fc from "fast-check";
import { afterAll, expect, it } from "vitest";
import { openFile } from "../../../node/data/sources/fileSource.ts";
import { recognized } from "../../../node/data/sources/location.ts";
import { openSmallText } from "../../../node/data/sources/smallText.ts";
import type { RecordSource } from "../../../src/data/columns.ts";
import { dataDescriptionSchema } from "../../../src/data/description.ts";

const folder = mkdtempSync(join(tmpdir(), "althing-small-"));
afterAll(() => rmSync(folder, { recursive: true }));

const limits = { threads: 1, memoryMiB: 256 };
const HEADER = ["weight", "cost", "ward", "id", "Note", "ill"];
const description = dataDescriptionSchema.parse({
	name: "patients",
	label: { kind: "class", column: "ill", classes: ["no", "yes"] },
	key: "id",
	ignore: ["Note"],
	features: {
		scale: "unit",
		columns: {
			weight: { kind: "number", bounds: [0, 200], missing: 0 },
			cost: { kind: "number", bounds: [0, 200], missing: 0 },
			ward: { kind: "category", values: ["a", "intensive care unit"] },
		},
	},
});

async function saved(text: string, decimal: "." | "," = ".") {
	const path = join(folder, "records.csv");
	writeFileSync(path, text);
	return { ...(await recognized({ path, decimal }, description)), texts: [1] };
}

async function contentOf(source: RecordSource | undefined) {
	if (source === undefined) return undefined;
	const records = [];
	try {
		for await (const { rows, columns, labels, raw = [], keys } of source.chunks())
			for (let row = 0; row < rows; row++)
				records.push([keys?.[row], ...[...columns, labels, ...raw].map((column) => column[row])]);
	} finally {
		await source.close();
	}
	return { name: source.name, columns: source.columns, allColumns: source.allColumns, records };
}

const number = fc.oneof(
	fc.stringMatching(/^-?\d{1,18}(\.\d{1,25})?([eE][+-]?[01]?\d)?$/),
	fc.constantFrom("", "-0", "16777217", "1.00000005960464477539063"),
);
const piece = fc.constantFrom(
	...'a:,;"#\\ \t\n\u00a0\u2212ä漢😀1',
	...["intensive care unit", "NA", "2020-01-02", "1.5", " ".repeat(12)],
);
const text = fc.string({ unit: piece, maxLength: 3 });
const table = fc.record({
	rows: fc.array(fc.tuple(number, text, text, text, text, fc.constantFrom("no", "yes", "1")), {
		minLength: 30,
	}),
	separator: fc.constantFrom(...",;\t|"),
	decimal: fc.constantFrom(".", ","),
	lineEnd: fc.constantFrom("\n", "\r\n"),
	start: fc.constantFrom("", "\ufeff"),
	end: fc.constantFrom("", "\n"),
	quotesAll: fc.boolean(),
	options: fc.constantFrom({ raw: true }, { raw: true }, { raw: false }, { raw: false, keysOnly: true }),
});

it("gives the codes, keys and cells that the engine gives", async () => {
	const property = fc.asyncProperty(table, async ({ rows, separator, decimal, options, ...form }) => {
		const quoted = (cell: string) =>
			form.quotesAll || /["\n]/.test(cell) || cell.includes(separator)
				? `"${cell.replaceAll('"', '""')}"`
				: cell;
		const lines = [HEADER, ...rows].map(([weight = "", ...others]) =>
			[weight.replace(".", decimal), ...others].map(quoted).join(separator),
		);
		const file = await saved(
			(form.start + lines.join("\n") + form.end).replaceAll("\n", form.lineEnd),
			decimal,
		);
		const wanted = await contentOf(await openFile(file, description, { ...options, limits }));
		expect(await contentOf(await openSmallText(file, description, options))).toEqual(wanted);
	});
	await fc.assert(property, { seed: 1, numRuns: 20 });
});

it("reads records beyond the first chunk", async () => {
	const file = await saved(
		[HEADER, ...Array.from({ length: 2050 }, (_, i) => `${i},1,a,${i},,no`)].join("\n"),
	);
	const wanted = await contentOf(await openFile(file, description, { raw: true, limits }));
	expect(await contentOf(await openSmallText(file, description, { raw: true }))).toEqual(wanted);
});

it.each(["NA", "#N/A", "?", "true", "e"])(
	"takes %s for no plain number, as the engine does",
	async (word) => {
		const file = await saved(`${HEADER}\n${word},1,a,k,,no\n`);
		const error = { code: "data.not_plain", facts: { place: 0 } };
		await expect(openSmallText(file, description, { raw: true })).rejects.toMatchObject(error);
		await expect(openFile(file, description, { raw: true, limits }).then(contentOf)).rejects.toMatchObject(
			error,
		);
	},
);

it.each([
	["an unusual number", "1_0,1,a,k,,no"],
	["a number beyond float32", "1e39,1,a,k,,no"],
	["a word that is a number", "Infinity,1,a,k,,no"],
	["a blank before a quote", '1,1, "a",k,,no'],
	["a cell too many", "1,1,a,k,,no,"],
	["an empty line", "\n1,1,a,k,,no"],
	["a decomposed letter", "1,1,a\u0308,k,,no"],
	["a control character", "1,1,\u00010,k,,no"],
	["more than a mebibyte", `1,1,a,k,${"x".repeat(2 ** 20)},no`],
])("leaves a text with %s to the engine", async (_, line) => {
	const file = await saved(`${HEADER}\n1,1,a,j,,no\n${line}\n`);
	expect(await openSmallText(file, description, { raw: true })).toBeUndefined();
});
