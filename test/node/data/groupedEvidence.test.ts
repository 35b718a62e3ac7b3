/** The engine's counts of distinct cells give the same format evidence as a pass over all cells. */
import { afterAll, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { openLockedEngine } from "#node/data/sources/engine/lockedEngine.ts";
import { tableTexts } from "#node/data/sources/engine/tableTexts.ts";
import type { SourceTexts } from "#src/data/columns.ts";
import { ANY_DATE, ANY_NUMBER } from "#src/data/features/cellCodes.ts";
import { evidenceIn } from "#src/data/formats/decideFormats.ts";

const ROWS = 200_000;
const engine = await openLockedEngine([], { threads: 1, memoryMiB: 256 });
afterAll(() => engine.close());

function textsWith(dose: string): SourceTexts {
	const date = "strftime(DATE '2020-01-01' + (i * 7 % 900)::INT, '%d/%m/%y')";
	return tableTexts(engine, {
		name: "The table",
		from: `(SELECT ${dose} AS dose, if(i % 9 = 0, NULL, ${date}) AS seen FROM range(${ROWS}) t(i))`,
		columns: ["dose", "seen"].map((name) => ({ name, sqlName: name, type: "VARCHAR" })),
		records: ROWS,
		notation: { decimal: "." },
		explain: (error) => error as AlthingError,
	});
}

async function evidenceOf(texts: SourceTexts) {
	let rowsRead = 0;
	async function* chunks(...asked: Parameters<SourceTexts["chunks"]>) {
		for await (const chunk of texts.chunks(...asked)) {
			rowsRead += chunk[0]!.length;
			yield chunk;
		}
	}
	const columns = [
		{ place: 0, name: "dose", as: ANY_NUMBER },
		{ place: 1, name: "seen", as: ANY_DATE },
	];
	const { rows, parts } = await evidenceIn({ ...texts, chunks }, { source: "", columns, stated: {} });
	const found = JSON.stringify([rows, parts]);
	return { found, isWhole: rowsRead >= ROWS };
}

const DOSES = "['1.5', '12', 'NA', '1.250', 'x'][1 + i % 5]";

it.each([
	["ordinary cells", textsWith(DOSES), false],
	["a stray cell at the end", textsWith(`if(i = ${ROWS - 1}, '1,5', ${DOSES})`), true],
])("is the same for %s", { tags: "slow" }, async (_, texts, isWhole) => {
	const { found } = await evidenceOf({ ...texts, groups: undefined });
	expect(await evidenceOf(texts)).toEqual({ found, isWhole });
});

it("reads all cells if the groups exceed the memory, but not after a cancellation", async () => {
	const texts = textsWith(DOSES);
	const failing = (error: AlthingError) => ({
		...texts,
		async *groups() {
			yield [[0, "12", 5] as const];
			throw error;
		},
	});
	const { found } = await evidenceOf(texts);
	const exhausted = failing(new AlthingError("data.streaming_memory", "Exhausted."));
	expect(await evidenceOf(exhausted)).toEqual({ found, isWhole: true });
	await expect(evidenceOf(failing(new AlthingError("data.pass_ended", "Ended.")))).rejects.toThrow("Ended.");
});
