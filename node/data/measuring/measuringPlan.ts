/**
 * Plans the noisy histograms from which `althing train` infers a schema. The plan depends only on public
 * inputs: the header, the operator's declarations, the privacy parameters and the file's rounded size.
 *
 * There are two passes. The survey finds each column's kind and magnitude. The second pass spends the rest on the
 * columns that the survey showed to need it, mostly on naming categories. Gaussian releases compose by the sum of
 * 1 / z^2, and a share is a fraction of that sum. The plan fixes each pass's share, and only the split of the second
 * follows the survey's noisy results. So the passes compose to the plan's one Gaussian mechanism.
 */
import type { EmbeddedEntry } from "../../../src/data/features/embeddedColumns.ts";
import { isCodeName, isIdentifierName } from "../../../src/data/identifierNames.ts";
import { gaussianNoiseMultiplier } from "../../../src/privacy/accounting/gaussian.ts";
import { sigmaFor } from "../../../src/privacy/integerNoise.ts";
import { accountedDelta } from "../../../src/privacy/slack.ts";
import { COUNTED_VALUES } from "./frequentValues.ts";

/** The operator's declaration of public knowledge about a column. */
export type Declaration =
	| { readonly kind: "number"; readonly bounds: [number, number] }
	| { readonly kind: "date"; readonly bounds: [string, string] }
	| { readonly kind: "category"; readonly values: string[] }
	| EmbeddedEntry
	| { readonly kind: "ignored" };

export interface MeasuringRequest {
	/** Names of all columns, in the file's order. */
	readonly header: readonly string[];
	/** Undefined if the label is derived, so that every column is measured as a feature. */
	readonly label: string | undefined;
	/** What the model needs of a label that holds numbers. By default, the histograms decide. */
	readonly labelKind?: "class" | "number" | undefined;
	readonly declared: ReadonlyMap<string, Declaration>;
	/** The person column, if the person is the unit of privacy. It is never measured. */
	readonly person?: string | undefined;
	/** The number of records, or of persons, rounded up to two digits. */
	readonly publicRows: number;
	/** The total for all histograms. */
	readonly epsilon: number;
	readonly delta: number;
}

export interface MeasuredColumn {
	readonly name: string;
	/** Whether the column may hold numbers or dates. Only then is it surveyed. */
	readonly findsBounds: boolean;
	/** Its share in the survey, or 0. */
	readonly surveyShare: number;
}

export interface MeasuringPlan extends MeasuringRequest {
	/** The file has too few records to find bounds: they must be declared. */
	readonly isSmall: boolean;
	/** The columns to measure. If empty, nothing is charged. */
	readonly columns: readonly MeasuredColumn[];
	/** The noise multiplier of the single Gaussian mechanism to which all releases compose. */
	readonly noiseMultiplier: number;
	/**
	 * The probability that a key made a candidate by one record passes the thresholds. It is part of `delta`.
	 */
	readonly selectionDelta: number;
	/** Values that fewer records have are never released. */
	readonly minimumCount: number;
}

/**
 * The fraction of delta spent on thresholds. A budget account reserves only 2^-10 of its delta for such terms
 * across all runs.
 */
const SELECTION_SHARE = 1e-3;
/** The minimum records per sigma to reliably find a cell that holds a third of the records. */
const ROWS_PER_SIGMA_FOR_BOUNDS = 20;
/** The survey aims at this many records per sigma, at which it finds cells with 5% of them. */
const AMPLE_ROWS_PER_SIGMA = 100;
/** The minimum records per sigma to reliably find a value shared by half of the records. */
const ROWS_PER_SIGMA_FOR_VALUES = 14;
const MIN_SURVEY_SHARE = 0.1;
const MAX_SURVEY_SHARE = 0.4;
/** The label's part of the survey, unless that is less than a feature's. */
const LABEL_IN_SURVEY = 0.2;
/** The part of the second pass for a label that may hold classes, if features need that pass too. */
export const LABEL_IN_SECOND_PASS = 0.4;

/** Returns the features whose kind and values must be measured. */
export function undeclaredFeatures({
	header,
	label,
	person,
	declared,
}: Pick<MeasuringRequest, "header" | "label" | "person" | "declared">): string[] {
	return header.filter(
		(name) => name !== label && name !== person && !declared.has(name) && !isIdentifierName(name),
	);
}

/**
 * Plans as much as the file's size allows: all columns, only their categories, or only the label's classes.
 */
export function planMeasuring(request: MeasuringRequest): MeasuringPlan {
	const { label, person, publicRows, epsilon, delta } = request;
	const declared = new Map(request.declared);
	if (person !== undefined) declared.set(person, { kind: "ignored" });
	const labels = label === undefined || declared.has(label) ? [] : [label];
	const features = undeclaredFeatures(request);
	const noiseMultiplier = gaussianNoiseMultiplier(epsilon, accountedDelta(delta));
	const common = {
		...request,
		declared,
		noiseMultiplier,
		selectionDelta: SELECTION_SHARE * delta,
		// Above rows / COUNTED_VALUES, so that counting in bounded memory misses no candidate.
		minimumCount: 2 + Math.floor(publicRows / COUNTED_VALUES),
	};
	const hasRows = (share: number, perSigma: number): boolean =>
		publicRows >= perSigma * sigmaOf(common, share);
	/** Whether the second pass finds frequent values even if every column holds categories. */
	const findsValues = (passShare: number): boolean =>
		hasRows(
			(passShare * (1 - labels.length * LABEL_IN_SECOND_PASS)) / Math.max(1, features.length),
			ROWS_PER_SIGMA_FOR_VALUES,
		);

	const surveyed = features.filter((name) => !isCodeName(name));
	const labelWeight = Math.max(1, (surveyed.length * LABEL_IN_SURVEY) / (1 - LABEL_IN_SURVEY));
	const weights = surveyed.length + labels.length * labelWeight;
	const ample = weights * ((AMPLE_ROWS_PER_SIGMA * noiseMultiplier) / publicRows) ** 2;
	const surveyShare = Math.min(MAX_SURVEY_SHARE, Math.max(MIN_SURVEY_SHARE, ample));
	const each = surveyShare / Math.max(1, weights);
	const columnOf = (name: string, share = 0) => ({ name, findsBounds: share > 0, surveyShare: share });
	if (hasRows(each, ROWS_PER_SIGMA_FOR_BOUNDS) && findsValues(1 - surveyShare)) {
		const columns = [
			...labels.map((name) => columnOf(name, labelWeight * each)),
			...features.map((name) => columnOf(name, isCodeName(name) ? 0 : each)),
		];
		return { ...common, isSmall: false, columns };
	}
	const names = findsValues(1) ? [...labels, ...features] : labels;
	return { ...common, isSmall: true, columns: names.map((name) => columnOf(name)) };
}

/** Returns the sigma of a release of L2 sensitivity 1 that takes this share of the plan. */
export function sigmaOf({ noiseMultiplier }: Pick<MeasuringPlan, "noiseMultiplier">, share: number): number {
	return sigmaFor({ noiseMultiplier: noiseMultiplier / Math.sqrt(share), sensitivity: 1 });
}
