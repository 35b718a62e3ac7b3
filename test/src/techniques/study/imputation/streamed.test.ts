import { describe, expect, it } from "vitest";
import type { CoxFit } from "#src/techniques/study/contract/answer.ts";
import type { Draws } from "#src/techniques/study/imputation/draws.ts";
import { copied } from "../copies.ts";
import { jobOf, planOf, recordsOfSites } from "../pooledTable.ts";
import { runStudy, type Streamed } from "../wholeStudy.ts";
import { SCENARIOS, type Scenario, simulatedFit } from "./simulation.ts";

type Row = ReturnType<Scenario["row"]> & { readonly isGap?: boolean };

const SITE_ROWS = 1000;
const COX = SCENARIOS["Cox, correlation 0.9, 40 % missing"];
const withKeys = (scenario: Scenario, keys: object) => ({
	...scenario,
	analysis: { ...scenario.analysis, ...keys },
});
const BY_SITE = { formula: "y ~ site() + a + b" };
/** As pandas and R sort. */
const gapsLast = ({ a, isGap }: Row) => (isGap ? 99 : a);

/** Each site's rows are sorted, and half of them lack `a`. */
function sorted(scenario: Scenario, keyOf: (row: Row) => number): Scenario {
	let rows: Row[] = [];
	const drawn = (draws: Draws, site: number) => ({
		...scenario.row(draws, site),
		isGap: draws.uniform() < 0.5,
	});
	return {
		...scenario,
		row(draws, site) {
			if (rows.length === 0)
				rows = Array.from({ length: SITE_ROWS }, () => drawn(draws, site)).sort(
					(x, y) => keyOf(y) - keyOf(x),
				);
			return rows.pop()!;
		},
		lacks: ({ isGap }: Row, column) => Number(column === "a" && isGap),
	};
}

describe("a streamed file", { tags: "slow" }, () => {
	it.each<[string, Scenario, (row: Row) => number]>([
		["by time, with a common baseline", withKeys(COX, { baseline: "common" }), ({ t }) => t!],
		["by a skewed number", SCENARIOS["log-normal, correlation 0.9, 50 % missing"], gapsLast],
		["by a number, with own baselines", COX, gapsLast],
		["by a number, with site()", withKeys(SCENARIOS["correlation 0.5, 30 % missing"], BY_SITE), gapsLast],
		[
			"by a yes-no column, with site()",
			withKeys(SCENARIOS["yes-no, 90 % agreement, 50 % missing"], BY_SITE),
			gapsLast,
		],
	])("gives the fit of loaded records if it is sorted %s", (_, scenario, keyOf) => {
		const [loaded, streamed] = [undefined, 350].map((blockUnits) => {
			const trial = { rows: 3 * SITE_ROWS, seed: 1, impute: { copies: 10 }, blockUnits };
			return simulatedFit(sorted(scenario, keyOf), trial).coefficients.at(-2)!;
		});
		expect(Math.abs(streamed!.estimate! - loaded!.estimate!)).toBeLessThan(0.75 * loaded!.standardError!);
	});

	it("is imputed alike by a node that forgets its earlier passes", async () => {
		const spec = jobOf([
			{ kind: "cox", formula: "Surv(days, status) ~ age + smoker", impute: { copies: 2, maxSweeps: 5 } },
		]);
		const records = await recordsOfSites(spec);
		const fitWith = async (first: Streamed) =>
			(await runStudy(spec, planOf(spec), [first, ...records.slice(1)])).analyses[0] as CoxFit;

		const fit = await fitWith(copied(records[0]!, 1));
		expect(fit.imputation!.columns).not.toEqual([]);
		expect(await fitWith((round) => copied(records[0]!, 1)(round))).toEqual(fit);
	});
});
