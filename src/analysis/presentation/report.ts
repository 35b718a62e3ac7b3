/** The format-independent sweep report, from which terminal text, HTML and CSV are rendered. */
import type { Participation } from "../../jobs/participation.ts";
import type { Space } from "../sweeps/space.ts";
import type { Score } from "../sweeps/sweep.ts";

/** The conditions of the simulation. */
export interface Conditions {
	readonly source:
		| { readonly kind: "shipped" | "public"; readonly name: string }
		| { readonly kind: "synthetic"; readonly name: string; readonly ceiling: number };
	/** Totals over all participants: in a trial, and in the real job if known. */
	readonly trainingRecords: number;
	readonly intendedRecords: number | undefined;
	readonly score: Score;
	/** The column that defines the groups of `groupGap` and `groupAucGap`. */
	readonly group: string | undefined;
	readonly jobs: readonly {
		readonly name: string;
		readonly model: string;
		readonly delta: number;
		readonly who: Participation;
		readonly space: Space;
	}[];
}

export interface Table {
	readonly title: string;
	readonly headers: readonly string[];
	readonly rows: readonly (readonly string[])[];
	/** Whether to omit this in terminal output. */
	readonly isDetail?: boolean;
}

/** All strings are unescaped plain text, and may contain user-supplied names. */
export interface Report {
	readonly title: string;
	readonly conditions: Conditions;
	/** One sentence per finding, the most important first. */
	readonly findings: readonly string[];
	readonly svg?: string;
	readonly tables: readonly Table[];
	/** Paragraphs. */
	readonly method: readonly string[];
	/** Unrounded values for CSV. */
	readonly rows: readonly Readonly<Record<string, string | number | undefined>>[];
}
