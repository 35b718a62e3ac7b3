/** The answer is part of a study's state, so without `revision` it must equal that of release 0.3 in every word. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { KINDS } from "#src/techniques/study/job/kinds.ts";
import { writeReleasedAnswer } from "#src/techniques/study/released/writeAnswer.ts";
import { runExact, runPrivate, splitStudy } from "./harness.ts";

const ROWS = Array.from({ length: 900 }, (_, row) => row);
const column = (name: string, upper: number, valueAt: (row: number) => number) =>
	({ name, kind: "number", bounds: [0, upper], values: ROWS.map(valueAt) }) as const;
/** Some days are negative or above their bound, and the costs are skewed. */
const COLUMNS = [
	column("days", 400, (row) => ((row * 37) % 499) - 9),
	column("entry", 50, (row) => row % 61),
	column("died", 1, (row) => Number(row % 7 < 4)),
	column("cost", 1000, (row) => Math.floor(5000 / (5 + ((row * 53) % 211)))),
];
const CURVES = { kind: "kaplan_meier", time: "days", event: "died" } as const;
const COX = { kind: "cox", formula: "Surv(days - entry, died) ~ cost" } as const;
const TABLE = { kind: "table_one", by: "died", columns: ["cost"] } as const;

// Release 0.3 gave these digests.
test.each([
	["late times in curves", CURVES, "exact", "6cfa381c122bb19c"],
	["late times in private curves", CURVES, "private", "d29e864ade632b50"],
	["a computed time", COX, "exact", "ccfd6789fc9e6306"],
	["a skewed term in a private fit", COX, "private", "ee07b374073ff25f"],
	["repeated persons in Table 1", TABLE, "exact", "31b48e491f1e7095"],
])("answers as release 0.3 does: %s", (_, spec, mode, digest) => {
	const persons = ROWS.map((row) => row >> 1);
	const { setting, tables } = splitStudy(COLUMNS, { revision: 1, persons });
	const kind = KINDS[spec.kind];
	const bounds = { rowsPerPerson: 2, sitesPerPerson: 1 };
	const result =
		mode === "exact"
			? runExact(kind.exact(spec, setting), tables)
			: runPrivate(kind.private!(spec, setting, bounds), tables, { epsilon: 10, seed: 1 });
	const { analyses } = JSON.parse(
		writeReleasedAnswer({ analyses: [result], organizations: 3, rounds: 1 }, 1),
	);
	expect(createHash("sha256").update(JSON.stringify(analyses[0])).digest("hex").slice(0, 16)).toBe(digest);
});
