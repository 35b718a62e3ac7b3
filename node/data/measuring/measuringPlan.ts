/**
 * Plans the noisy histograms from which `althing train` infers a schema. The plan depends only on public
 * inputs: the header, the operator's declarations, the privacy parameters and the file's rounded size.
 */
import { gaussianNoiseMultiplier } from "../../../src/privacy/accounting/gaussian.ts";
import { sigmaFor } from "../../../src/privacy/integerNoise.ts";
import type { Selection } from "../../../src/privacy/mechanisms/partitionSelection.ts";
import { accountedDelta } from "../../../src/privacy/slack.ts";
import { isCodeName, isIdentifierName } from "../describing/identifiers.ts";
import { COUNTED_VALUES } from "./frequentValues.ts";

/** The operator's declaration of public knowledge about a column. */
export type Declaration =
	| { readonly kind: "number"; readonly bounds: [number, number] }
	| { readonly kind: "date"; readonly bounds: [string, string] }
	| { readonly kind: "category"; readonly values: string[] }
	| { readonly kind: "ignored" };

export interface MeasuringRequest {
	/** Names of all columns, in the file's order. */
	readonly header: readonly string[];
	/** Undefined if the label is derived, so that every column is measured as a feature. */
	readonly label: string | undefined;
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
	/** Whether the column may hold numbers or dates. If so, it needs two releases instead of one. */
	readonly findsBounds: boolean;
	/** The parameters of each of its releases. */
	readonly selection: Selection;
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
}

/**
 * The fraction of delta spent on thresholds. A budget account reserves only 2^-10 of its delta for such terms
 * across all runs.
 */
const SELECTION_SHARE = 1e-3;
/** The minimum records per sigma to reliably find a cell that holds a third of the records. */
const ROWS_PER_SIGMA_FOR_BOUNDS = 20;
/** The minimum records per sigma to reliably find a value shared by half of the records. */
const ROWS_PER_SIGMA_FOR_VALUES = 14;

/**
 * Plans as much as the file's size allows: all columns, only their categories, or only the label's classes.
 */
export function planMeasuring(request: MeasuringRequest): MeasuringPlan {
	const { header, label, person, publicRows, epsilon, delta } = request;
	const declared = new Map(request.declared);
	if (person !== undefined) declared.set(person, { kind: "ignored" });
	const features = header.filter((name) => name !== label && !declared.has(name) && !isIdentifierName(name));
	const selectionDelta = SELECTION_SHARE * delta;
	const noiseMultiplier = gaussianNoiseMultiplier(epsilon, accountedDelta(delta));
	// Above rows / COUNTED_VALUES, so that counting in bounded memory misses no candidate.
	const minimumCount = 2 + Math.floor(publicRows / COUNTED_VALUES);

	const columnsFor = (names: readonly string[], withBounds: boolean): MeasuredColumn[] => {
		// Gaussian releases compose by the sum of 1 / z^2. The label has half of it, and the features share the rest.
		const groups = [label === undefined || declared.has(label) ? [] : [label], names].filter(
			({ length }) => length > 0,
		);
		const findsBounds = (name: string): boolean => withBounds && (name === label || !isCodeName(name));
		return groups.flatMap((group) => {
			const releases = group.length + group.filter(findsBounds).length;
			const each = noiseMultiplier * Math.sqrt(groups.length * releases);
			const sigma = sigmaFor({ noiseMultiplier: each, sensitivity: 1 });
			const selection = { sigma, minimumCount, delta: selectionDelta / groups.flat().length };
			return group.map((name) => ({ name, findsBounds: findsBounds(name), selection }));
		});
	};
	const hasRows = (columns: readonly MeasuredColumn[], perSigma: number): boolean =>
		columns.every(({ selection }) => publicRows >= perSigma * selection.sigma);

	const common = { ...request, declared, noiseMultiplier, selectionDelta };
	const all = columnsFor(features, true);
	if (hasRows(all, ROWS_PER_SIGMA_FOR_BOUNDS)) return { ...common, isSmall: false, columns: all };
	const values = columnsFor(features, false);
	const columns = hasRows(values, ROWS_PER_SIGMA_FOR_VALUES) ? values : columnsFor([], false);
	return { ...common, isSmall: true, columns };
}
