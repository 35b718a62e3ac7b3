import { expect, it } from "vitest";
import { presentStudy } from "../../../../../src/techniques/study/presentation/presentStudy.ts";
import { finishedStudy } from "./studies.ts";

it("lists organizations by name, each with its own numbers", () => {
	const { job, answer } = finishedStudy([{ kind: "table_one", by: "site()", columns: ["age"] }], undefined, {
		revision: 2,
	});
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
