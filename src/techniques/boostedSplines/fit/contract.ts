/** What a fit is given, and what it asks for. fit.ts has the functions. */
import type { Bounds, FeatureColumn } from "#src/data/features/featureColumns.ts";
import type { ExactSum } from "../../study/contract/analysis.ts";
import type { BoostedSplinesModel } from "../model/model.ts";

/** The public description of a fit, which follows from the job. */
export interface FitSetting {
	/** Their bounds and their replacements for missing values are ignored. */
	readonly columns: readonly FeatureColumn[];
	readonly task: BoostedSplinesModel["task"];
	/** The number of classes if there are more than two, and otherwise 1. */
	readonly outputs: number;
	/** Names the label in an error. */
	readonly labelName?: string;
	/** The public bounds of a numeric label. */
	readonly labelBounds?: Bounds;
	/** The fewest records, or persons if the schema names them, that get a parameter of their own. */
	readonly smallestCell: number;
}

/** All of one participant's records, with those of the test set. */
export interface SiteRecords {
	readonly rows: number;
	/** [rows, columns], as codes that are neither scaled nor clamped. NaN is a missing value. */
	readonly features: ArrayLike<number>;
	/** A class's index, a finite number in the label's unit, or a time from 0 on. */
	readonly labels: ArrayLike<number>;
	/** For survival, 1 if the row's time ended with the event, and 0 if it was censored. */
	readonly events?: ArrayLike<number> | undefined;
	/** 1 for a row of the test set. The labels of these rows never affect the tested model. */
	readonly isTest: ArrayLike<number>;
	/** A uniform 32-bit number for each row, which selects its validation fold. It must be the same after a restart. */
	readonly lots: ArrayLike<number>;
	/** As in a `Dataset`. A person's rows all go to the part of its first row. */
	readonly personStarts?: ArrayLike<number> | undefined;
}

export type FitSum = Pick<ExactSum, "name" | "length" | "span">;

export interface FitProgress {
	readonly phase: "survey" | "smooth" | "trees" | "calibration" | "done";
	/** An estimate, which is 0 only when the fit is done. */
	readonly sumsLeft: number;
}

/** The two models of a finished fit, as `encodeModel` writes them. */
export interface FitResult {
	/** Was fitted without the test set, so its test metrics are unbiased. */
	readonly tested: Uint8Array;
	/** Was fitted in the same way on all records. This is the model to use and to export. */
	readonly final: Uint8Array;
	/** What the final model was fitted to. Without a person column, each row is a person. */
	readonly size: { readonly rows: number; readonly persons: number };
}
