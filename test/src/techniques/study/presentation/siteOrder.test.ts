import { expect, it } from "vitest";
import { presentStudy } from "#src/techniques/study/results/presentStudy.ts";
import { finishedStudy } from "./studies.ts";

it("lists organizations by name, each with its own numbers", () => {
	const { job, answer } = finishedStudy([{ kind: "table_one", by: "site()", columns: ["age"] }]);
	const tableWith = (names: string[]) => {
		const nameOf = (peer: string) => names[Number(peer.at(-1))]!;
		const { columns, rows } = presentStudy(job, { answer, nameOf } as never).result!.sections![0]!.tables[0]!;
		return [columns, ...rows].map((cells) => cells.slice(2, 5));
	};
	const [titles, ...rows] = tableWith(["Site 10", "Site 9", "Site 1"]);

	expect(titles).toEqual(["Site 1 (n = 228)", "Site 9 (n = 229)", "Site 10 (n = 229)"]);
	expect(rows).toEqual(
		tableWith(["A", "B", "C"])
			.slice(1)
			.map((cells) => cells.toReversed()),
	);
});

it("lists the coefficients of site() by name, after the reference", () => {
	const spec = { kind: "glm", formula: "tsize ~ age * site()" };
	const { job, answer } = finishedStudy([spec]);
	const rowsWith = (names: string[]) => {
		const nameOf = (peer: string) => names[Number(peer.at(-1))]!;
		return presentStudy(job, { answer, nameOf } as never).result!.sections![0]!.tables[0]!.rows.slice(-5);
	};
	const [rows, usual] = [rowsWith(["M", "Z", "A"]), rowsWith(["A", "B", "C"])];

	expect(rows.slice(0, 3).map(([label]) => label)).toEqual(["M", "A", "Z"]);
	expect(rows.map((cells) => cells[1])).toEqual([0, 2, 1, 4, 3].map((at) => usual[at]![1]));
});
