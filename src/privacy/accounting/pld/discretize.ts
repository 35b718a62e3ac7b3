/**
 * Discretizes a dominating pair on a grid of losses, from above and from below.
 *
 * The upper bound spreads each cell onto its two nodes while preserving its P-mass and Q-mass ("connect the
 * dots", Doroshenko et al. 2022). For the lower bound, see `contraction.ts`. Both bound the function x -> E_Q
 * (P/Q - x)+ pointwise, and composition preserves that order.
 */

import { sampledLoss, unsampledLoss } from "../gaussian.ts";
import { contracted, onNodes } from "./contraction.ts";
import { type Atoms, type LossPair, noTails, type Tails } from "./lossPair.ts";

/**
 * With `remove`, P has the record and Q lacks it. With `add`, the two are swapped and every loss is negated.
 */
export type Direction = "remove" | "add";

/** A pair with its Poisson sampling probability, which is 1 without sampling. */
export interface SampledPair {
	readonly pair: LossPair;
	readonly samplingProbability: number;
}

/**
 * A grid of losses offset + index * spacing. Every point near the center is a node, and nodes thin out with
 * distance.
 */
export interface Grid {
	readonly spacing: number;
	readonly offset: number;
	/**
	 * The number of nodes on each side of the center at full density, and for each doubling of the distance
	 * beyond.
	 */
	readonly density: number;
	/** The loss around which the nodes are dense. */
	readonly center: number;
}

/** P-masses on grid nodes. In a lower bound, they may sum with `infinity` to less than 1. */
export interface GridDistribution {
	/** Ascending integers. */
	readonly index: Float64Array;
	readonly mass: Float64Array;
	/** P-mass at infinite loss. */
	readonly infinity: number;
}

export interface DiscretizedPair {
	readonly upper: GridDistribution;
	readonly lower: GridDistribution;
}

/** Larger losses count as infinite. Both e^650 and its inverse are doubles with room for multiplication. */
const MAX_LOSS = 650;
/** Smaller tails lose precision to underflow, so the lower bound omits them. */
const MIN_TAIL = 1e-285;
/** An atom within this many spacings of a node is snapped to it. */
const ON_NODE = 1e-9;

/**
 * Returns the upper and lower distributions of a pair.
 * @param logTail the logarithm of the P-mass that may be truncated at each end. The upper bound moves it to a
 *   higher loss, and the lower bound drops it.
 */
export function discretized(
	sampled: SampledPair,
	direction: Direction,
	grid: Grid,
	logTail: number,
): DiscretizedPair {
	const cells = cellsOf(sampled, direction, grid, logTail);
	return { upper: connected(cells), lower: lowered(cells, grid.spacing) };
}

/** Returns only the upper distribution of {@link discretized}. */
export function upperDistribution(
	sampled: SampledPair,
	direction: Direction,
	grid: Grid,
	logTail: number,
): GridDistribution {
	return connected(cellsOf(sampled, direction, grid, logTail));
}

/** The P-masses of the cells in the requested direction, by ascending loss. */
interface DirectedCells {
	readonly index: Float64Array;
	readonly atNode: Float64Array;
	/** The mass that each cell assigns to its lower and upper node. */
	readonly toLow: Float64Array;
	readonly toHigh: Float64Array;
	/** 1 for the cells that a lower bound leaves out. */
	readonly uncertain: Uint8Array;
	/** The mass below the first node and above the last. */
	readonly below: number;
	readonly above: number;
	/** The part of `above` that can be assigned to the last node: its Q-mass times e^loss. */
	readonly kept: number;
}

function connected({ index, atNode, toLow, toHigh, below, above, kept }: DirectedCells): GridDistribution {
	const mass = onNodes(atNode, toLow, toHigh);
	mass[0]! += below;
	mass[mass.length - 1]! += kept;
	return { index, mass, infinity: above - kept };
}

/** Clears the uncertain cells in place. */
function lowered(
	{ index, atNode, toLow, toHigh, uncertain }: DirectedCells,
	spacing: number,
): GridDistribution {
	for (let k = uncertain.indexOf(1); k >= 0; k = uncertain.indexOf(1, k + 1)) toLow[k] = toHigh[k] = 0;
	return { index, mass: contracted({ gap: gaps(index, spacing), atNode, toLow, toHigh }), infinity: 0 };
}

function cellsOf(
	{ pair, samplingProbability: q }: SampledPair,
	direction: Direction,
	grid: Grid,
	logTail: number,
): DirectedCells {
	// The layout follows the direction `remove`, and is mirrored for `add`.
	const sign = direction === "remove" ? 1 : -1;
	const h = grid.spacing;
	const offset = sign * grid.offset;
	const { lowest, highest } = lossRange(pair, q, logTail);
	const index = nodes(grid, sign, Math.floor((lowest - offset) / h), Math.ceil((highest - offset) / h));
	const spread = new Spread(index, offset, h, q);
	if (pair.continuous !== undefined) spread.addContinuous(pair.continuous.tails);
	if (pair.atoms !== undefined) spread.addAtoms(pair.atoms);
	const { loss, node, cellLow, cellHigh, uncertain, ends } = spread;
	if (direction === "remove") {
		const [below, above] = [ends.pBelow, ends.pAbove];
		const kept = Math.min(above, Math.exp(loss.at(-1)!) * ends.qAbove);
		return { index, atNode: node.p, toLow: cellLow.p, toHigh: cellHigh.p, uncertain, below, above, kept };
	}
	return {
		index: scaled(index, 0, -1).reverse(),
		atNode: node.q.reverse(),
		toLow: cellHigh.q.reverse(),
		toHigh: cellLow.q.reverse(),
		uncertain: uncertain.reverse(),
		below: ends.qAbove,
		above: ends.qBelow,
		kept: Math.min(ends.qBelow, Math.exp(-loss[0]!) * ends.pBelow),
	};
}

/** A sampled pair's masses, spread onto the nodes. */
class Spread {
	readonly loss: Float64Array;
	readonly node: MassPair;
	/** The mass that each cell assigns to its lower and upper node. */
	readonly cellLow: MassPair;
	readonly cellHigh: MassPair;
	readonly uncertain: Uint8Array;
	/** The mass outside the range of the nodes. */
	readonly ends = noTails();
	readonly #index: Float64Array;
	readonly #offset: number;
	readonly #spacing: number;
	readonly #samplingProbability: number;

	constructor(index: Float64Array, offset: number, spacing: number, samplingProbability: number) {
		this.#index = index;
		this.#offset = offset;
		this.#spacing = spacing;
		this.#samplingProbability = samplingProbability;
		this.loss = scaled(index, offset, spacing);
		this.node = new MassPair(index.length);
		this.cellLow = new MassPair(index.length - 1);
		this.cellHigh = new MassPair(index.length - 1);
		this.uncertain = new Uint8Array(index.length - 1);
	}

	addContinuous(tails: (loss: number, into: Tails) => void): void {
		const { loss, ends } = this;
		const q = this.#samplingProbability;
		const at = noTails();
		tails(unsampledLoss(q, loss[0]!), at);
		ends.pBelow = (1 - q) * at.qBelow + q * at.pBelow;
		ends.qBelow = at.qBelow;
		this.#addCells(tails, at);
		ends.pAbove = (1 - q) * at.qAbove + q * at.pAbove;
		ends.qAbove = at.qAbove;
	}

	/** @param at the tails at the first node, overwritten with those at the last */
	#addCells(tails: (loss: number, into: Tails) => void, at: Tails): void {
		const { loss } = this;
		const q = this.#samplingProbability;
		let baseLow = unsampledLoss(q, loss[0]!);
		for (let k = 0; k + 1 < loss.length; k++) {
			const baseHigh = unsampledLoss(q, loss[k + 1]!);
			if (baseHigh === Number.NEGATIVE_INFINITY) continue;
			const { pBelow, pAbove, qBelow, qAbove } = at;
			tails(baseHigh, at);
			const p = between(pBelow, pAbove, at.pBelow, at.pAbove);
			const r = between(qBelow, qAbove, at.qBelow, at.qAbove);
			if (p > 0 || r > 0) this.#addCell(k, p, r, baseLow, baseHigh);
			baseLow = baseHigh;
		}
	}

	/** Cell k has the unsampled masses p and r, and lies between the unsampled losses `baseLow` and `baseHigh`. */
	#addCell(k: number, p: number, r: number, baseLow: number, baseHigh: number): void {
		const q = this.#samplingProbability;
		const low = this.loss[k]!;
		const high = this.loss[k + 1]!;
		this.uncertain[k] = p < MIN_TAIL || r < MIN_TAIL ? 1 : 0;
		// Both masses are preserved if p = yLow qLow + yHigh qHigh and r = qLow + qHigh, where y = e^(unsampled
		// loss).
		if (baseLow > Number.NEGATIVE_INFINITY) {
			const split = (p - Math.exp(baseLow) * r) / -Math.expm1(baseLow - baseHigh);
			const up = Math.min(p, Math.max(0, split));
			this.cellHigh.add(k, q === 1 ? up : up * Math.exp(high - baseHigh), up * Math.exp(-baseHigh));
			this.cellLow.add(
				k,
				q === 1 ? p - up : (p - up) * Math.exp(low - baseLow),
				(p - up) * Math.exp(-baseLow),
			);
		} else {
			const yLow = (Math.expm1(low) + q) / q;
			const qHigh = Math.min(r, (p - yLow * r) / (Math.exp(baseHigh) - yLow));
			this.cellHigh.add(k, Math.exp(high) * qHigh, qHigh);
			this.cellLow.add(k, Math.exp(low) * (r - qHigh), r - qHigh);
		}
	}

	addAtoms({ loss: atomLoss, p: atomP, q: atomQ }: Atoms): void {
		const { loss, node, cellLow, cellHigh, ends } = this;
		const [index, offset, h, q] = [this.#index, this.#offset, this.#spacing, this.#samplingProbability];
		const count = index.length;
		let k = 0;
		for (let i = 0; i < atomLoss.length; i++) {
			const q0 = atomQ[i]!;
			const p0 = q === 1 ? atomP[i]! : (1 - q) * q0 + q * atomP[i]!;
			if (p0 < MIN_TAIL && q0 < MIN_TAIL) continue;
			const l = sampledLoss(q, atomLoss[i]!);
			const position = (l - offset) / h;
			if (position < index[0]! - ON_NODE) {
				ends.pBelow += p0;
				ends.qBelow += q0;
				continue;
			}
			if (position > index[count - 1]! + ON_NODE) {
				ends.pAbove += p0;
				ends.qAbove += q0;
				continue;
			}
			while (k + 1 < count && position > index[k + 1]! + ON_NODE) k++;
			if (Math.abs(position - index[k]!) <= ON_NODE) node.add(k, p0, q0);
			else if (Math.abs(position - index[k + 1]!) <= ON_NODE) node.add(k + 1, p0, q0);
			else {
				const width = loss[k + 1]! - loss[k]!;
				const high = Math.expm1(loss[k]! - l) / Math.expm1(-width);
				const pHigh = p0 * high;
				const pLow = p0 - pHigh;
				cellHigh.add(k, pHigh, q0 * high * Math.exp(l - loss[k + 1]!));
				cellLow.add(k, pLow, q0 * (1 - high) * Math.exp(l - loss[k]!));
			}
		}
	}
}

/**
 * Returns the mass between two losses. It subtracts the smaller pair of tails, which loses less precision.
 */
function between(belowLow: number, aboveLow: number, belowHigh: number, aboveHigh: number): number {
	const fromBelow = belowHigh - belowLow;
	const fromAbove = aboveLow - aboveHigh;
	return belowHigh < aboveLow ? fromBelow : fromAbove;
}

/** Returns offset + factor * value for each value. */
function scaled(values: Float64Array, offset: number, factor: number): Float64Array {
	const result = new Float64Array(values.length);
	for (let k = 0; k < values.length; k++) result[k] = offset + values[k]! * factor;
	return result;
}

class MassPair {
	readonly p: Float64Array;
	readonly q: Float64Array;
	constructor(count: number) {
		this.p = new Float64Array(count);
		this.q = new Float64Array(count);
	}
	add(at: number, p: number, q: number): void {
		this.p[at] = this.p[at]! + p;
		this.q[at] = this.q[at]! + q;
	}
}

function gaps(index: Float64Array, spacing: number): Float64Array {
	const widths = new Float64Array(index.length - 1);
	for (let k = 0; k < widths.length; k++) widths[k] = (index[k + 1]! - index[k]!) * spacing;
	return widths;
}

/**
 * Returns the range of losses that holds all but e^logTail of the mass at each end, in the direction
 * `remove`.
 */
function lossRange(
	pair: LossPair,
	q: number,
	logTail: number,
): { readonly lowest: number; readonly highest: number } {
	let lowest = Number.POSITIVE_INFINITY;
	let highest = Number.NEGATIVE_INFINITY;
	if (pair.continuous !== undefined) ({ lowest, highest } = pair.continuous.range(logTail));
	if (pair.atoms !== undefined) {
		const { loss, p, q: other } = pair.atoms;
		const tail = Math.exp(logTail) / loss.length;
		let first = 0;
		let last = loss.length - 1;
		while (first < last && p[first]! + other[first]! < tail) first++;
		while (last > first && p[last]! + other[last]! < tail) last--;
		lowest = Math.min(lowest, loss[first]!);
		highest = Math.max(highest, loss[last]!);
	}
	return {
		lowest: sampledLoss(q, Math.max(lowest, -MAX_LOSS)),
		highest: sampledLoss(q, Math.min(highest, MAX_LOSS)),
	};
}

/** In a range of at most this many indices, every index is a node. */
const ALL_NODES = 4096;

/**
 * Returns ascending indices that cover [first, last], dense at the center and with doubling gaps further out.
 */
function nodes(grid: Grid, sign: number, first: number, last: number): Float64Array {
	if (last <= first) return Float64Array.of(first, first + 1);
	if (last - first <= ALL_NODES) return consecutive(first, last - first + 1);
	const center = Math.min(
		last,
		Math.max(first, Math.round((sign * grid.center - sign * grid.offset) / grid.spacing)),
	);
	const left = distances(center - first, grid.density);
	const right = distances(last - center, grid.density);
	const index = new Float64Array(left.length + right.length - 1);
	index.set(scaled(left, center, -1).reverse());
	index.set(scaled(right, center, 1), left.length - 1);
	return index;
}

function consecutive(first: number, count: number): Float64Array {
	const index = new Float64Array(count);
	for (let k = 0; k < count; k++) index[k] = first + k;
	return index;
}

/** Returns distances from 0 to at least `reach`, with a step that doubles whenever the distance doubles. */
function distances(reach: number, density: number): Float64Array {
	const all = [0];
	for (let at = 0, step = 1; at < reach;) {
		while (at >= 2 * step * density) step *= 2;
		at += step;
		all.push(at);
	}
	return new Float64Array(all);
}
