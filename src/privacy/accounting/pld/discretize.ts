/**
 * A dominating pair on a grid of losses, from above and from below.
 *
 * Above: every cell between two nodes is spread onto its ends so that its P-mass and its Q-mass stay
 * what they are ("connect the dots", Doroshenko et al. 2022). Below: see `contraction.ts`. Both are
 * orders of the function x -> E_Q (P/Q - x)+, which composition keeps.
 */

import { sampledLoss, unsampledLoss } from "../gaussian.ts";
import { contracted, onNodes } from "./contraction.ts";
import { type Atoms, type LossPair, noTails, type Tails } from "./lossPair.ts";

/** `remove`: P has the record, Q lacks it. `add`: the two exchanged, every loss negated. */
export type Direction = "remove" | "add";

/** A pair with the probability that a record takes part; 1 where nothing is sampled. */
export interface SampledPair {
	readonly pair: LossPair;
	readonly samplingProbability: number;
}

/** Losses offset + index * spacing; the nodes are some of them: all near the centre, ever fewer far from it. */
export interface Grid {
	readonly spacing: number;
	readonly offset: number;
	/** Nodes at full density on either side of the centre, and per doubling of the distance beyond. */
	readonly density: number;
	/** The loss around which the nodes are dense. */
	readonly centre: number;
}

/** P-mass on nodes; what it sums to with `infinity` may be under 1 in a lower bound. */
export interface GridDistribution {
	/** Rising integers. */
	readonly index: Float64Array;
	readonly mass: Float64Array;
	/** P-mass at infinite loss. */
	readonly infinity: number;
}

export interface DiscretisedPair {
	readonly upper: GridDistribution;
	readonly lower: GridDistribution;
}

/** e^650 and its inverse are doubles with room to multiply: losses beyond go to infinity. */
const MAX_LOSS = 650;
/** Below it tails lose digits to underflow; a lower bound does without. */
const MIN_TAIL = 1e-285;
/** An atom this close to a node, in units of the spacing, is on it. */
const ON_NODE = 1e-9;

/**
 * @param logTail log of the P-mass that may be cut off at each end (it goes to infinity above, nowhere below)
 */
export function discretised(
	sampled: SampledPair,
	direction: Direction,
	grid: Grid,
	logTail: number,
): DiscretisedPair {
	const cells = cellsOf(sampled, direction, grid, logTail);
	return { upper: connected(cells), lower: lowered(cells, grid.spacing) };
}

/** The upper distribution of {@link discretised} alone. */
export function upperDistribution(
	sampled: SampledPair,
	direction: Direction,
	grid: Grid,
	logTail: number,
): GridDistribution {
	return connected(cellsOf(sampled, direction, grid, logTail));
}

/** In the direction asked for: rising losses, P-masses. */
interface DirectedCells {
	readonly index: Float64Array;
	readonly atNode: Float64Array;
	/** Each cell's share on its lower and on its upper node. */
	readonly toLow: Float64Array;
	readonly toHigh: Float64Array;
	/** 1 for the cells that a lower bound leaves out. */
	readonly uncertain: Uint8Array;
	/** Beyond the first node and beyond the last. */
	readonly below: number;
	readonly above: number;
	/** Of `above`, what the last node can stand for: the Q-mass there times e^loss. */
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
	// Everything is laid out in the direction `remove`; `add` is its mirror image.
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
	/** Each cell's share on its lower and on its upper node. */
	readonly cellLow: MassPair;
	readonly cellHigh: MassPair;
	readonly uncertain: Uint8Array;
	/** Beyond the nodes. */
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

	/** @param at the tails at the first node, and afterwards at the last */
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
		// Both masses stay when p = yLow qLow + yHigh qHigh, r = qLow + qHigh, y = e^(unsampled loss).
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

/** The mass between two losses, from the tails at both: of two differences the one of smaller numbers has more digits. */
function between(belowLow: number, aboveLow: number, belowHigh: number, aboveHigh: number): number {
	const fromBelow = belowHigh - belowLow;
	const fromAbove = aboveLow - aboveHigh;
	return belowHigh < aboveLow ? fromBelow : fromAbove;
}

/** offset + factor * value, of each. */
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

/** Losses between which everything lies but e^logTail at either end, in the direction `remove`. */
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

/** Below so many indices every one is a node. */
const ALL_NODES = 4096;

/** Rising indices that cover [first, last], dense about the centre, then at distances that double. */
function nodes(grid: Grid, sign: number, first: number, last: number): Float64Array {
	if (last <= first) return Float64Array.of(first, first + 1);
	if (last - first <= ALL_NODES) return consecutive(first, last - first + 1);
	const centre = Math.min(
		last,
		Math.max(first, Math.round((sign * grid.centre - sign * grid.offset) / grid.spacing)),
	);
	const left = distances(centre - first, grid.density);
	const right = distances(last - centre, grid.density);
	const index = new Float64Array(left.length + right.length - 1);
	index.set(scaled(left, centre, -1).reverse());
	index.set(scaled(right, centre, 1), left.length - 1);
	return index;
}

function consecutive(first: number, count: number): Float64Array {
	const index = new Float64Array(count);
	for (let k = 0; k < count; k++) index[k] = first + k;
	return index;
}

/** From 0 to at least `reach`, in steps that double whenever the distance has. */
function distances(reach: number, density: number): Float64Array {
	const all = [0];
	for (let at = 0, step = 1; at < reach; ) {
		while (at >= 2 * step * density) step *= 2;
		at += step;
		all.push(at);
	}
	return new Float64Array(all);
}
