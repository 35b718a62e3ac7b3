/**
 * Finds a unit that the scenarios of several standardizations may single out together. Their guard sees one analysis at a
 * time. The weights of k scenarios are k smooth functions of the linear predictor, which only the pooled fit gives. So a
 * local least-squares fit stands in for the predictor, and its first k powers for the weights.
 */
import {
	addOuterProduct,
	dot,
	invertPositiveDefinite,
	multiplyVector,
	packedLength,
	unpackUpper,
} from "#src/statistics/matrices.ts";
import type { Census } from "./census.ts";
import type { Finding } from "./findings.ts";
import { HIGH_LEVERAGE } from "./leverage.ts";
import { unfinished } from "./limits.ts";
import type { Part, Value } from "./parts.ts";
import type { Passes } from "./records.ts";
import { describePart } from "./sentences.ts";
import type { Slice } from "./slice.ts";
import { Span } from "./span.ts";

/** Higher powers add nothing that floating point resolves. */
const MAX_DEGREE = 12;
/** Keeps the local fit defined if its terms are collinear here. */
const RIDGE = 1e-8;

/** Standardizations of one outcome by the same columns, on the same rows. */
interface Spread {
	/** The one in the study on trial whose predictor is examined. */
	readonly part: Part;
	/** One for each distinct list of estimates. */
	readonly parts: readonly Part[];
	readonly estimates: number;
}

export function* findSpreadScenarios(census: Census): Passes<Finding[]> {
	const findings: Finding[] = [];
	for (const spread of listSpreads(census)) findings.push(...(yield* findIn(spread, census)));
	return findings;
}

function listSpreads(census: Census): Spread[] {
	const standardized = census.parts.filter(
		(part) => part.scenarios && census.sizeOf(part).units > census.few,
	);
	const families = Map.groupBy(standardized, (part) =>
		[census.sizeOf(part).rowsPrint, part.scenarios!.family].join(),
	);
	return [...families.values()].flatMap((family) => {
		const lists = [
			...Map.groupBy(family, ({ scenarios }) => scenarios!.estimates.toSorted().join()).values(),
		];
		if (lists.length < 2) return [];

		const parts = lists.map(([first]) => first!);
		const estimates = new Set(parts.flatMap(({ scenarios }) => scenarios!.estimates)).size;
		// A list that an accepted job has already adds no weights.
		const added = lists.filter((own) => !own.some(({ isAccepted }) => isAccepted)).flat();
		return added.flatMap((part) => (part.isNew ? { part, parts, estimates } : []));
	});
}

function* findIn({ part, parts, estimates }: Spread, census: Census): Passes<Finding[]> {
	const predict = yield* fitPredictor(part);
	const vector = new Float64Array(1 + Math.min(estimates, MAX_DEGREE));
	const visitUnits = (slice: Slice, visit: (tag: number) => void) => {
		const [{ isIn }, predictors] = [slice.read(part), predict(slice)];
		for (const [unit, tag] of slice.unitTags.entries()) {
			vector.fill(0);
			for (let row = slice.unitStarts[unit]!; row < slice.unitStarts[unit + 1]!; row++) {
				if (isIn[row] !== 1) continue;
				const predictor = predictors(row);
				for (let k = 0, power = 1; k < vector.length; k++, power *= predictor) vector[k]! += power;
			}
			if (vector[0]! > 0) visit(tag);
		}
	};

	const span = new Span(vector.length, census.requireTime);
	yield (slice) => visitUnits(slice, () => span.add(vector));

	const measure = span.leverages(1);
	const tags: number[] = [];
	yield (slice) =>
		visitUnits(slice, (tag) => {
			const { leverage } = measure(vector);
			if (Number.isNaN(leverage)) throw unfinished(`the values of ${describePart(part.name)} are too large`);
			if (leverage > HIGH_LEVERAGE) tags.push(tag);
		});

	const names = parts.map(({ name }) => name);
	return tags.map((tag) => ({
		facts: { code: "spread_scenarios", units: census.countUnits(1), parts: names, estimates },
		sides: parts.map((one) => [one]),
		units: 1,
		chosen: [tag],
		topic: part.scenarios!.family,
		origin: census.originOf([part]) + part.scenarios!.family,
	}));
}

/** Regresses the outcome on the terms. The result gives each row's predictor, without the terms that the scenarios fix. */
function* fitPredictor(part: Part): Passes<(slice: Slice) => (row: number) => number> {
	const { outcome, terms, fixed } = part.scenarios!;
	const readColumns = (slice: Slice, values: readonly Value[]) =>
		values.map(({ index }) => slice.read(part).values[index]!);
	const width = terms.length + 2;
	const products = new Float64Array(packedLength(width));
	// Measuring from one row keeps the digits of a column that is far from 0, such as a date.
	let origin: number[] | undefined;
	yield (slice) => {
		const columns = readColumns(slice, [...terms, outcome]);
		for (const [row, isIn] of slice.read(part).isIn.entries()) {
			if (isIn === 0) continue;
			origin ??= columns.map((own) => own[row]!);
			addOuterProduct(products, Float64Array.of(1, ...columns.map((own, j) => own[row]! - origin![j]!)), 1);
		}
	};

	const sums = unpackUpper(products);
	const center = (i: number, j: number) =>
		sums[(i + 1) * width + j + 1]! - (sums[i + 1]! * sums[j + 1]!) / sums[0]!;
	const count = terms.length;
	const covariances = Float64Array.from({ length: count * count }, (_, at) => {
		const [i, j] = [Math.floor(at / count), at % count];
		return i === j ? center(i, i) * (1 + RIDGE) || 1 : center(i, j);
	});
	const inverse = invertPositiveDefinite(covariances);
	if (inverse === undefined) throw unfinished(`the values of ${describePart(part.name)} are too large`);

	const slopes = multiplyVector(
		inverse,
		Float64Array.from(terms, (_, j) => center(j, count)),
	).map((slope, j) => (fixed.includes(terms[j]!) ? 0 : slope));
	const spread = Math.sqrt(dot(slopes, multiplyVector(covariances, slopes)) / sums[0]!) || 1;
	const means = terms.map((_, j) => origin![j]! + sums[j + 1]! / sums[0]!);
	return (slice) => {
		const columns = readColumns(slice, terms);
		return (row) => columns.reduce((sum, own, j) => sum + slopes[j]! * (own[row]! - means[j]!), 0) / spread;
	};
}
