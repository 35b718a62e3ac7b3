import type { ExactSum, Steps } from "../contract/analysis.ts";
import { overView } from "../contract/composition.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudyTable } from "../contract/table.ts";
import { adviseRefusal, createRefusal } from "../findings/shared.ts";
import { guard } from "../regression/guards.ts";
import { unitsByPart } from "../regression/smallCounts.ts";
import { exclusionOf, INCLUDED, VERDICT_VALUES, verdictOf } from "../siteFits/exclusions.ts";
import { ownResults } from "../siteFits/ownResults.ts";
import { classesOf, type Scoring, scoredView } from "./scores.ts";

/** A verdict, and whether the site has enough of each outcome. */
const ADMISSION_VALUES = VERDICT_VALUES + 1;

export interface Admission {
	/** The sites in the sums. */
	readonly sites: readonly number[];
	/** The sites that are in no sum, but have enough of each outcome to test the others' model. */
	readonly external: readonly number[];
	/** Whether at least two sites pass the guards alone, and cross-validation is asked for. */
	readonly canCrossValidate: boolean;
	/** By site: why it fails, if it does. Without cross-validation, it may still be among `sites`. */
	readonly failures: readonly (Finding | undefined)[];
}

/** @throws AlthingError `study.disclosive` if no site can take part */
export function* admitSites(
	scoring: Scoring,
	wantsCrossValidation: boolean,
	advice: Finding,
): Steps<ExactSum, Admission> {
	const { design, setting } = scoring;
	function* steps(site: number): Steps<ExactSum, number[]> {
		let hasOutcomes = 0;
		try {
			const unscored = new Map([[site, { beta: new Float64Array(design.terms.length), shift: 0 }]]);
			yield* overView(guardOutcomes(scoring), scoredView(scoring, unscored));
			hasOutcomes = 1;
			// A site may lack levels that the others have.
			if (wantsCrossValidation)
				yield* guard({ design: { ...design, withoutEmptyLevels: () => design }, setting });
			return [...INCLUDED, hasOutcomes];
		} catch (error) {
			return [...verdictOf(error, design), hasOutcomes];
		}
	}
	const results = yield* ownResults({ name: "admission", length: ADMISSION_VALUES, steps }, setting);

	const failures = results.map((values) => exclusionOf(values, design, setting.smallestCell));
	const passing = [...results.keys()].filter((site) => failures[site] === undefined);
	const sites = [...results.keys()].filter((site) => results[site]![VERDICT_VALUES] === 1);
	if (wantsCrossValidation && passing.length >= 2) {
		const external = sites.filter((site) => !passing.includes(site));
		return { sites: passing, external, canCrossValidate: true, failures };
	}
	if (sites.length > 0) return { sites, external: [], canCrossValidate: false, failures };
	if (failures.some((failure) => failure?.code === "study.outcome"))
		throw createRefusal("study.outcome/not_binary");
	throw adviseRefusal(
		createRefusal("study.disclosive/no_site", { model: scoring.type, smallestCell: setting.smallestCell }),
		[advice],
	);
}

function* guardOutcomes(scoring: Scoring): Steps<ExactSum, void> {
	const classes = classesOf(scoring);
	const local = (table: StudyTable) => {
		const [own, time] = [classes.of(table), table.values("time")];
		const partOf = (_: unknown, row: number) => {
			if (own[row] === 0) return time[row]! < (scoring.horizon ?? 0) ? -1 : 0;
			return own[row] === 1 ? 1 : 2;
		};
		return unitsByPart(table, { parts: 3, partOf });
	};
	const units = yield { name: "outcomes", length: 3, span: "counts", local };
	if (units[2]! > 0) throw createRefusal("study.outcome/not_binary");
	if (Math.min(...units.subarray(0, classes.count)) < scoring.setting.smallestCell)
		throw createRefusal("study.disclosive/few_outcomes");
}
