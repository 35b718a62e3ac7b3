/** The whole conformance table (test/conformance), with the worst deviation of each cell. */
import { roundedExact } from "../src/statistics/presentation/digits.ts";
import { ALL_CELLS } from "../test/conformance/allCells.ts";
import { type Cell, nameOf, type Verdict, verdictOf } from "../test/conformance/cell.ts";
import type { Bench, Table } from "./bench.ts";

type Judged = Verdict & { readonly cell: Cell };

const numberText = (value: number | null) => (value === null ? "unknown" : String(roundedExact(value)));

function worstOf({ worst }: Partial<Verdict>): Table["rows"][number] {
	if (worst === undefined) return {};
	const { name, value, reference, share } = worst;
	return {
		number: name,
		result: numberText(value),
		reference: numberText(reference),
		"share of allowed": share,
	};
}

function summaryOf(protocol: string, judged: readonly Judged[]): Table["rows"][number] {
	const having = (status: Verdict["status"]) => judged.filter((one) => one.status === status);
	const [worst] = having("agrees").toSorted((a, b) => b.worst!.share - a.worst!.share);
	return {
		protocol,
		agree: having("agrees").length,
		warned: having("warned").length,
		refused: having("refused").length,
		fail: having("FAILS").length,
		"worst that agrees": worst === undefined ? "" : `${worst.cell.statistic}: ${worst.cell.input}`,
		...worstOf(worst ?? {}),
	};
}

export const conformance: Bench<{ only: string }> = {
	name: "conformance",
	summary: "deviation of every statistic and protocol from NumPy, statsmodels and lifelines",
	options: { only: { description: "a regular expression for the cells' names", default: "." } },
	libraries: [],
	notes: [
		"The allowed deviation is the cell's tolerance, plus three half-widths of the reported 95 % interval for a noised number.",
		"The exit code is 1 if any cell fails.",
	],
	async run({ only }) {
		const judged: Judged[] = [];
		for (const cell of ALL_CELLS.filter((one) => new RegExp(only).test(nameOf(one))))
			judged.push({ ...(await verdictOf(cell)), cell });
		if (judged.some(({ status }) => status === "FAILS")) process.exitCode = 1;
		const byProtocol = [...Map.groupBy(judged, ({ cell }) => cell.protocol)];
		return [
			...byProtocol.map(([title, some]) => ({
				title,
				rows: some.map(({ cell: { statistic, input }, status, detail, ...verdict }) => ({
					statistic,
					input,
					status,
					...worstOf(verdict),
					detail,
				})),
			})),
			{ title: "Summary", rows: byProtocol.map(([protocol, some]) => summaryOf(protocol, some)) },
		];
	},
};
