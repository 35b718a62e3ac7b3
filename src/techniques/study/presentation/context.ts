/** What the presentation of an analysis needs besides its answer. */
import type { JobOutcome, ResultSection } from "../../../jobs/results/presentation.ts";
import type { AnalysisResult } from "../contract/answer.ts";
import type { AnalysisSpec } from "../contract/kind.ts";
import type { StudySetting } from "../contract/table.ts";
import type { DesignOptions } from "../formula/types.ts";
import { settingOf } from "../job/analyses.ts";
import type { ResolvedStudyJob } from "../job/studyJob.ts";
import { countText } from "./numbers.ts";

export interface Context {
	readonly spec: AnalysisSpec & {
		readonly ridge?: number;
		readonly reference?: DesignOptions["reference"];
		readonly offset?: string;
		readonly step?: number;
		readonly horizon?: number;
		readonly stabilized?: boolean;
	};
	readonly setting: StudySetting;
	readonly isPrivate: boolean;
	/** Whether `weights` names a propensity analysis instead of a column. */
	readonly hasPropensityWeights: boolean;
	readonly nameOf: JobOutcome["nameOf"];
}

export type SectionBody = Pick<ResultSection, "summary" | "tables" | "notes">;

/** Returns one context for each analysis. */
export function contextsOf(job: ResolvedStudyJob, nameOf: Context["nameOf"]): Context[] {
	const setting = settingOf(job);
	const isPrivate = job.privacy.mechanism !== "none";
	return job.analyses.map((spec) => ({
		spec,
		setting,
		isPrivate,
		hasPropensityWeights: job.analyses.some(
			({ kind, name }) => kind === "propensity" && name === spec.weights,
		),
		nameOf,
	}));
}

/** Returns a column's name with its unit, unless the name has it. */
export function withUnit(name: string, { setting }: Context): string {
	const column = setting.columns.find((one) => one.name === name);
	const unit = column?.kind === "number" ? column.unit : undefined;
	return unit === undefined || name.includes(unit) ? name : `${name} (${unit})`;
}

/** Such as `686 records with 299 events; 3 incomplete records dropped`. */
export function countsText(result: AnalysisResult, { isPrivate }: Context): string {
	const count = (value: number, noun: string) =>
		`${isPrivate ? "about " : ""}${countText(value)} ${noun}${value === 1 ? "" : "s"}`;
	const persons = result.persons === undefined ? "" : ` of ${count(result.persons, "person")}`;
	const events = result.kind === "cox" ? ` with ${count(result.events, "event")}` : "";
	const dropped =
		result.dropped === 0 && !isPrivate ? "no record" : count(result.dropped, "incomplete record");
	return `${count(result.records, "record")}${persons}${events}; ${dropped} dropped`;
}
