/** Names the figures of the private form, and says which ones the noise has left undetermined. */
import type { PooledQuestion } from "#src/learning/performance/pooled/settings.ts";
import type { CountedPerformance, Measures } from "#src/learning/performance/report.ts";
import type { Finding } from "../contract/finding.ts";
import type { StudySetting } from "../contract/table.ts";
import { OTHER } from "../formula/columns.ts";
import { describeEvaluation, type Evaluation, nameFigures } from "./evaluation.ts";
import { performanceFindings } from "./findings.ts";
import type { ModelPerformance, SiteFigures } from "./result.ts";

/** A part is undefined if its rows cannot be told from the noise. */
interface NoisedParts {
	readonly overall: CountedPerformance | undefined;
	/** One for each level, and one for each organization. Each is empty unless it was asked for. */
	readonly ofGroups: readonly (CountedPerformance | undefined)[];
	readonly ofSites: readonly (CountedPerformance | undefined)[];
	readonly dropped: number;
}

type Measure = keyof Measures;

const OF_RISKS: Measure[] = [
	"auc",
	"calibrationIntercept",
	"calibrationSlope",
	"meanPredicted",
	"meanObserved",
	"brier",
];
const OF_NUMBERS: Measure[] = [
	"r2",
	"calibrationIntercept",
	"calibrationSlope",
	"meanAbsoluteError",
	"rootMeanSquaredError",
];

/** @throws StudyRefusal if there are no figures overall */
export function buildNoisedResult(
	{ overall, ofGroups, ofSites, dropped }: NoisedParts,
	evaluation: Evaluation,
	{ organizations }: StudySetting,
): ModelPerformance {
	if (overall === undefined) throw performanceFindings.refuse("study.too_noisy/few_scored");

	const { by, question, hasPersons } = evaluation;
	const groups = ofGroups.flatMap((own, at) =>
		own ? { levels: [by!.levels[at]!], ...nameFigures(evaluation, own) } : [],
	);
	const hidden = by?.levels.filter((level, at) => level !== OTHER && !ofGroups[at]) ?? [];
	return {
		...describeEvaluation(evaluation),
		...nameFigures(evaluation, overall),
		...(by && { groups }),
		...(ofSites.length > 0 && { bySite: ofSites.map((own, at) => describeSite(organizations[at]!, own)) }),
		dropped,
		warnings: [
			...listUndetermined(overall, question),
			...(hidden.length > 0
				? [performanceFindings.create("study.too_noisy/subgroups", { column: by!.name, levels: hidden })]
				: []),
			...(hasPersons ? [performanceFindings.create("study.weighted_persons/once")] : []),
		],
	};
}

function describeSite(site: string, own: CountedPerformance | undefined): SiteFigures {
	if (own === undefined) return { site, isTooSmall: true };
	const { records, events, measures, horizons, caps } = own;
	return {
		site,
		records,
		...(events !== undefined && { events }),
		measures,
		...(caps && { caps }),
		...(horizons && { horizons: horizons.map(({ time, measures: atTime }) => ({ time, measures: atTime })) }),
	};
}

function listUndetermined(
	{ measures, horizons = [] }: CountedPerformance,
	question: PooledQuestion,
): Finding[] {
	const findMissing = (expected: readonly Measure[], found: Measures, time?: number) => {
		const missing = expected.filter((name) => found[name] === undefined);
		const facts = { measures: missing, ...(time !== undefined && { time }) };
		return missing.length > 0 ? [performanceFindings.create("study.too_noisy/measures", facts)] : [];
	};
	const times = question.task === "survival" ? question.horizons : [];
	return [
		...findMissing(listExpected(question), measures),
		...times.flatMap((time) => {
			const own = horizons.find((one) => one.time === time);
			return own
				? findMissing(OF_RISKS, own.measures, time)
				: performanceFindings.create("study.too_noisy/horizon", { time });
		}),
	];
}

function listExpected(question: PooledQuestion): Measure[] {
	if (question.task === "regression") return OF_NUMBERS;
	if (question.task === "survival") return ["concordance"];
	if (question.ranksOnly) return ["auc", "meanObserved"];
	return question.outputs === 1 ? [...OF_RISKS, "logLoss"] : ["auc", "brier", "logLoss"];
}
