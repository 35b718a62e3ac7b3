/** A training's answer for people: the job's view, its report and the model card. */
import type { Figure } from "#src/charts/figure.ts";
import type { DatasetSchema } from "#src/data/schema.ts";
import { describeWeights, explainPerformance } from "#src/jobs/results/performance/notes.ts";
import type { ShownPerformance } from "#src/jobs/results/performance/shown.ts";
import { listSpreads, printPerformance } from "#src/jobs/results/performance/tables.ts";
import type { ResultSection } from "#src/jobs/results/presentation.ts";
import type { GuardedPerformance } from "#src/learning/performance/pooled/result.ts";
import { describeWithheld } from "#src/learning/performance/pooled/withheldText.ts";
import { buildFitSetting } from "../job/setting.ts";
import type { ResolvedSplineJob } from "../job/splineJob.ts";
import type { LeftOutAnswer, SplineAnswer, Unmeasured, WithheldRow } from "./answer.ts";

const NAMES = new Intl.Collator("en", { numeric: true });

export interface PerformanceReport {
	readonly kind: "test" | "leftOut";
	readonly title: string;
	/** Sentences that say which model was measured on which records, or why none was. */
	readonly summary: readonly string[];
	/** Absent if there are no figures. */
	readonly shown?: ShownPerformance;
	/** Sentences that say what is withheld. Those of `explainPerformance` are not among them. */
	readonly notes: readonly string[];
}

interface Wording {
	readonly label: DatasetSchema["label"];
	readonly smallestCell: number;
	readonly units: "records" | "persons";
	readonly weights: ShownPerformance["weights"];
}

/** Returns the report of the test set, and that of the left-out sites if the job has one. */
export function listSplineReports(
	spec: ResolvedSplineJob,
	{ test, leftOut, weights }: SplineAnswer,
	nameOf: (peer: string) => string,
): PerformanceReport[] {
	const { label, person } = spec.data.description;
	const { smallestCell } = buildFitSetting(spec);
	const wording: Wording =
		person === undefined
			? { label, smallestCell, units: "records", weights: undefined }
			: { label, smallestCell, units: "persons", weights: weights ?? "persons" };
	const method = "The metrics were computed on the test set, for the model that was fitted without that set.";
	return [
		{ kind: "test", title: "Performance on the test set", ...describePooled(test, method, wording) },
		...(leftOut === undefined ? [] : [reportLeftOut(leftOut, wording, nameOf)]),
	];
}

export function buildSection({ title, summary, shown, notes }: PerformanceReport): ResultSection {
	return {
		title,
		warnings: [],
		summary,
		tables: shown === undefined ? [] : printPerformance(shown, { isBrief: true }),
		notes: [...notes, ...(shown === undefined ? [] : explainPerformance(shown))],
	};
}

/** Tells the figures of the two reports apart. */
export function retitleFigures({ kind }: PerformanceReport, figures: readonly Figure[]): Figure[] {
	const suffix = kind === "test" ? "on the test set" : "with each site left out";
	return figures.map((figure) => ({ ...figure, title: `${figure.title}, ${suffix}` }));
}

/** Adds the spread between sites. It follows from their rows, so it is not certified. */
export function addSpread(answer: SplineAnswer): SplineAnswer {
	const { leftOut } = answer;
	if (leftOut === undefined || "refused" in leftOut.pooled) return answer;
	const sites = leftOut.sites.map(({ site, withheld: _, ...row }) => ({ ...row, name: site }));
	return { ...answer, leftOut: { ...leftOut, spread: listSpreads({ ...leftOut.pooled, sites }) } };
}

function reportLeftOut(
	{ pooled, sites, droppedHorizons }: LeftOutAnswer,
	wording: Wording,
	nameOf: (peer: string) => string,
): PerformanceReport {
	const heading = { kind: "leftOut", title: "Performance with each site left out" } as const;
	const method =
		"The whole training was repeated with each site left out in turn, and each resulting model was evaluated on all records of the site that was left out. The pooled metrics also compare records from different sites, and their intervals treat the models and the sites as fixed.";
	const { summary, shown, notes } = describePooled(pooled, method, wording);
	if (sites.every(({ withheld }) => withheld === "small_site")) {
		const { smallestCell, units } = wording;
		const reason = `Leave-one-site-out validation was skipped, because a site has fewer than ${smallestCell} ${units}. Comparing the sums with and without that site would reveal its data. To run this validation, train again without that site.`;
		return { ...heading, summary: [reason], notes: [] };
	}

	const parts = sites.map(({ site, withheld, ...row }) => ({
		...row,
		name: nameOf(site),
		withheld: withheld && describeWithheldRow(withheld, wording),
	}));
	if (shown === undefined) {
		const reasons = parts.filter((_, at) => sites[at]!.withheld !== "unmeasured");
		return {
			...heading,
			summary,
			notes: reasons.map(({ name, withheld }) => `Metrics for ${name} are withheld: ${withheld}.`),
		};
	}
	const beyond = droppedHorizons && [
		`There are no metrics at time ${droppedHorizons.join(", ")}, because one of the models was fitted to a shorter follow-up period.`,
	];
	const byName = parts.toSorted((one, other) => NAMES.compare(one.name, other.name));
	return { ...heading, summary, shown: { ...shown, sites: byName }, notes: [...notes, ...(beyond ?? [])] };
}

function describePooled(
	result: GuardedPerformance | Unmeasured,
	method: string,
	wording: Wording,
): Pick<PerformanceReport, "summary" | "shown" | "notes"> {
	if ("refused" in result)
		return { summary: [`There are no metrics, because ${describeRefusal(result, wording)}.`], notes: [] };

	const { label, smallestCell, weights } = wording;
	const { withheld, ...performance } = result;
	const names = label.kind === "class" ? label.classes : [];
	const classes = performance.classes?.map((one, at) => ({ ...one, name: names[at]! }));
	const persons = weights ? ` from ${result.units} persons` : "";
	const positive = names.length === 2 ? [`The predicted outcome is "${names[1]}".`] : [];
	return {
		summary: [
			method,
			`The metrics cover ${result.records} records${persons}.`,
			...describeWeights({ weights }),
			...positive,
		],
		shown: { ...performance, classes, weights },
		notes: describeWithheld(withheld, smallestCell),
	};
}

function describeRefusal({ refused }: Unmeasured, { smallestCell, units }: Wording): string {
	return {
		few_units: `there are too few ${units} to evaluate, given the minimum cell size of ${smallestCell}`,
		few_outcomes: `fewer than ${smallestCell} of the evaluated ${units} have one of the outcomes`,
		bad_totals: "a participant contributed values that cannot result from any records",
		overflow: "a participant's values exceeded the range of a sum",
		no_model: "no model could be fitted, whichever site was left out",
		single_site: "only one site could be left out, and its own metrics are withheld",
	}[refused];
}

function describeWithheldRow(reason: WithheldRow, { smallestCell, units }: Wording): string {
	const unpooled =
		"so no model was fitted without it, and its records are not included in the pooled metrics";
	return {
		small_site: `a participant has fewer than ${smallestCell} ${units}`,
		too_few_records: `the other sites have too few ${units} overall or with one of the outcomes, ${unpooled}`,
		constant: `the other sites' labels, or all their features, do not vary, ${unpooled}`,
		overflow: `the other sites' labels exceeded the range of a sum, ${unpooled}`,
		policy: "its policy does not allow them",
		small_cell: `it has too few ${units} overall or with one of the outcomes, given the minimum cell size of ${smallestCell}`,
		complement: "together with the pooled metrics, they would reveal the metrics that another site withholds",
		no_row: "it did not send any",
		unmeasured: "there are no pooled metrics",
	}[reason];
}
