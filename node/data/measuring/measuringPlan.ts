/**
 * Plans the noisy histograms from which `althing train` infers a schema. The plan depends only on public
 * inputs: the header, the operator's declarations, the privacy parameters and the file's rounded size.
 *
 * There are three passes. The first finds each column's kind, from the forms of its cells, and looks twice at doubtful
 * flags. The survey finds the magnitude of numbers and dates. The last pass spends the rest on the columns that need it,
 * mostly on naming categories. Gaussian releases compose by the sum of 1 / z^2, and a share is a fraction of that sum. The
 * plan fixes the first pass, and each later one divides what is left by the noisy results so far. So the passes compose to
 * the plan's one Gaussian mechanism.
 */
import type { EmbeddedEntry } from "#src/data/features/embeddedColumns.ts";
import { isCodeName, isIdentifierName } from "#src/data/identifierNames.ts";
import { gaussianEpsilon, gaussianNoiseMultiplier } from "#src/privacy/accounting/gaussian.ts";
import { decimal } from "#src/privacy/budget/account.ts";
import type { Guarantee } from "#src/privacy/budget/composition.ts";
import { sigmaFor } from "#src/privacy/integerNoise.ts";
import { accountedDelta } from "#src/privacy/slack.ts";
import { clamp } from "#src/statistics/clamp.ts";
import { codePlacesFor, repeatFloorOf } from "../describing/richColumns.ts";
import { COUNTED_VALUES } from "./frequentValues.ts";

/** The operator's declaration of public knowledge about a column. */
export type Declaration =
	| { readonly kind: "number"; readonly bounds: [number, number] }
	| { readonly kind: "date"; readonly bounds: [string, string] }
	| { readonly kind: "category"; readonly values: string[] }
	| EmbeddedEntry
	| { readonly kind: "ignored" };

/** Its epsilon and delta are the total for all histograms. */
export interface MeasuringRequest extends Guarantee {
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
	/** What the training can learn. Without it, no column gets cycles or codes. */
	readonly training?: { readonly epsilon: number; readonly learnsCodes: boolean } | undefined;
	/** The columns that expressions compute with. Their 0 and 1 stay numbers. */
	readonly operands?: ReadonlySet<string> | undefined;
	/** The columns that expressions compare with one another. They stay dates, because timestamps cannot be compared. */
	readonly compared?: ReadonlySet<string> | undefined;
	/** Whether other members' records will be trained on too. This file's size then limits neither codes nor cycles. */
	readonly isShared?: boolean | undefined;
}

export interface MeasuredColumn {
	readonly name: string;
	/** Whether the column may hold numbers or dates. Only then can it be surveyed. */
	readonly findsBounds: boolean;
	/** Its share in the first pass, or 0. */
	readonly formShare: number;
}

export interface MeasuringPlan extends MeasuringRequest {
	/**
	 * A small table cannot afford to survey every column. In a tiny one, the noise hides even the columns' kinds, so only its
	 * label's classes are measured.
	 */
	readonly size: "tiny" | "small" | "large";
	/** The columns to measure. If empty, nothing is charged. */
	readonly columns: readonly MeasuredColumn[];
	/** The noise multiplier of the single Gaussian mechanism to which all releases compose. It is 0 in an exact reading. */
	readonly noiseMultiplier: number;
	/**
	 * The probability that a key made a candidate by one record passes the thresholds. It is part of `delta`.
	 */
	readonly selectionDelta: number;
	/** Values that fewer records have are never released. */
	readonly minimumCount: number;
	/** How many columns of codes the table's size can serve. It is 0 if the model learns none. */
	readonly maxCodeColumns: number;
	/** The records of a bucket beyond this many count as repeats, from which a model can learn a code. */
	readonly repeatFloor: number;
}

/**
 * The share of a command's epsilon grows with the columns, because they divide it and each category must stand out from
 * the noise. A small table takes up to `ofSmall`, which is a fifth of the command's 1 / z^2. A small
 * proposer takes less, because all members train with what it leaves.
 */
const EPSILON_SHARE = { least: 0.15, perColumn: 0.01, largest: 0.23, ofSmall: 0.45, ofSmallProposer: 0.35 };
/** The fraction of a command's delta that estimates its schema. */
export const DELTA_SHARE = 0.1;
/**
 * The fraction of delta spent on thresholds. A budget account reserves only 2^-10 of its delta for such terms
 * across all runs.
 */
const SELECTION_SHARE = 1e-3;
/** A table gets more epsilon until it has this many records per sigma, if its columns took equal shares. */
const WANTED_ROWS_PER_SIGMA = 45;
/** A table with fewer such records per sigma is small. */
const LARGE_ROWS_PER_SIGMA = 50;
/** The label counts as this many columns. */
const LABEL_COLUMNS = 2;
/** The first pass aims at `ample` records per sigma, and needs `least`. */
const FORMS = { ample: 20, least: 5.5, minShare: 0.03, maxShare: 0.35 };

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

/** Returns the part of a command's epsilon and delta that estimates a schema with this many undeclared features. */
export function measuringShareOf(
	command: Guarantee & { readonly federation?: boolean | undefined },
	features: number,
	publicRows: number,
): Guarantee {
	const { least, perColumn, largest } = EPSILON_SHARE;
	const ofSmall = command.federation ? EPSILON_SHARE.ofSmallProposer : EPSILON_SHARE.ofSmall;
	const delta = decimal(DELTA_SHARE * command.delta);
	const usual = Math.min(largest, least + perColumn * features);

	const wantedNoise = publicRows / (WANTED_ROWS_PER_SIGMA * Math.sqrt(features + LABEL_COLUMNS));
	const wanted = gaussianEpsilon(wantedNoise, delta) / command.epsilon;
	const share = clamp(Math.ceil(100 * wanted) / 100, usual, ofSmall);
	return { epsilon: decimal(share * command.epsilon), delta };
}

/** Plans as much as the file's size allows: all columns, or only the label's classes. */
export function planMeasuring(request: MeasuringRequest): MeasuringPlan {
	const { epsilon, delta } = request;
	const [labels, features] = [listUndeclaredLabels(request), undeclaredFeatures(request)];
	const common = {
		...planCounting(request),
		noiseMultiplier: gaussianNoiseMultiplier(epsilon, accountedDelta(delta)),
		selectionDelta: SELECTION_SHARE * delta,
	};

	const weights = features.length + labels.length * LABEL_COLUMNS;
	const passShare = clamp(weights * shareFor(common, FORMS.ample), FORMS.minShare, FORMS.maxShare);
	const each = passShare / Math.max(1, weights);
	if (each < shareFor(common, FORMS.least)) {
		const columns = labels.map((name) => ({ name, findsBounds: false, formShare: 0 }));
		return { ...common, size: "tiny", columns };
	}

	const columns = [
		...labels.map((name) => ({ name, findsBounds: true, formShare: LABEL_COLUMNS * each })),
		...features.map((name) => ({ name, findsBounds: !isCodeName(name), formShare: each })),
	];
	const isSmall = weights * shareFor(common, LARGE_ROWS_PER_SIGMA) > 1;
	return { ...common, size: isSmall ? "small" : "large", columns };
}

/**
 * Plans a reading of all columns without noise, for a training without differential privacy.
 * @param smallestCell values and ranges that fewer records or persons hold are treated as absent
 */
export function planExactReading(
	request: Omit<MeasuringRequest, keyof Guarantee | "training">,
	smallestCell: number,
): MeasuringPlan {
	const epsilon = Number.POSITIVE_INFINITY;
	const counting = planCounting({ ...request, epsilon, delta: 0, training: { epsilon, learnsCodes: true } });
	const columns = [...listUndeclaredLabels(request), ...undeclaredFeatures(request)].map((name) => ({
		name,
		findsBounds: name === request.label || !isCodeName(name),
		formShare: 0,
	}));
	const minimumCount = Math.max(smallestCell, counting.minimumCount);
	return { ...counting, size: "large", columns, noiseMultiplier: 0, selectionDelta: 0, minimumCount };
}

export function isExactReading({ noiseMultiplier }: MeasuringPlan): boolean {
	return noiseMultiplier === 0;
}

function listUndeclaredLabels({ label, declared }: Pick<MeasuringRequest, "label" | "declared">): string[] {
	return label === undefined || declared.has(label) ? [] : [label];
}

/** Plans what the pass over the file counts. */
function planCounting(request: MeasuringRequest) {
	const { person, publicRows, epsilon, training, isShared } = request;
	const declared = new Map(request.declared);
	if (person !== undefined) declared.set(person, { kind: "ignored" });
	const trainedRows = isShared ? Number.POSITIVE_INFINITY : publicRows;
	return {
		...request,
		declared,
		// Above rows / COUNTED_VALUES, so that counting in bounded memory misses no candidate.
		minimumCount: 2 + Math.floor(publicRows / COUNTED_VALUES),
		maxCodeColumns: training?.learnsCodes ? codePlacesFor(trainedRows, training.epsilon) : 0,
		repeatFloor: repeatFloorOf(publicRows, training?.epsilon ?? epsilon),
	};
}

/** Returns the share of the plan at which a release has this many of the table's records per sigma. It may exceed 1. */
export function shareFor(
	{ noiseMultiplier, publicRows }: Pick<MeasuringPlan, "noiseMultiplier" | "publicRows">,
	rowsPerSigma: number,
): number {
	return ((rowsPerSigma * noiseMultiplier) / publicRows) ** 2;
}

/** Returns the sigma of a release of L2 sensitivity 1 that takes this share of the plan. */
export function sigmaOf({ noiseMultiplier }: Pick<MeasuringPlan, "noiseMultiplier">, share: number): number {
	return sigmaFor({ noiseMultiplier: noiseMultiplier / Math.sqrt(share), sensitivity: 1 });
}
