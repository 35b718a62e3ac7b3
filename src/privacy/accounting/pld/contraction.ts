/**
 * The certified lower bound: a distribution on the grid nodes that the true distribution dominates.
 *
 * Let f(x) = E_Q (P/Q - x)+, which is convex in x = e^loss. Merging the outcomes in a cell is post-processing
 * and lowers f. Connecting the values of f at the nodes by chords raises it. Now lower node k by c_k, at
 * least the maximum by which an adjacent chord overshoots the merged f. The chords are then below the merged
 * f everywhere, and hence below f. So is their lower convex hull, whose kinks are at nodes. This hull is a
 * distribution on the grid with the same total P-mass and Q-mass. Where f (at the right end) or f - (1 - x)
 * (at the left end) is less than the overshoot, the hull ends on the line that bounds every such function.
 *
 * Composition preserves the order of these functions, because it averages call functions at the other parts'
 * likelihood ratios. The true composition therefore dominates the composed lower distribution.
 *
 * The error is second order in the cell width, and about twice that of the upper bound.
 */
interface Cells {
	/** The difference in loss between adjacent nodes, one for each cell. */
	readonly gap: Float64Array;
	/** P-mass exactly on a node. */
	readonly atNode: Float64Array;
	/** The P-mass that each cell's chord assigns to its lower and upper node. */
	readonly toLow: Float64Array;
	readonly toHigh: Float64Array;
}

/** Returns the P-masses that the chords assign to the nodes. */
export function onNodes(atNode: Float64Array, toLow: Float64Array, toHigh: Float64Array): Float64Array {
	const mass = atNode.slice();
	for (let k = 0; k < toLow.length; k++) {
		mass[k]! += toLow[k]!;
		mass[k + 1]! += toHigh[k]!;
	}
	return mass;
}

/**
 * Returns the lower distribution's P-masses. If the grid is too coarse, all are zero, which is a valid but
 * vacuous bound.
 */
export function contracted({ gap, atNode, toLow, toHigh }: Cells): Float64Array {
	const count = atNode.length;
	const mass = onNodes(atNode, toLow, toHigh);
	const overshoot = new Float64Array(count + 1);
	for (let k = 0; k + 1 < count; k++) {
		const low = toLow[k]!;
		const high = toHigh[k]!;
		if (low > 0 && high > 0) {
			// The chord's overshoot at the merged outcome, whose ratio is (low + high) / (low e^-a + high e^-b).
			const d = (high * low * Math.expm1(gap[k]!)) / (high + low * Math.exp(gap[k]!));
			overshoot[k] = Math.max(overshoot[k]!, d);
			overshoot[k + 1] = d;
		}
	}
	// f and f - (1 - x) at the nodes.
	const call = new Float64Array(count);
	const put = new Float64Array(count);
	for (let k = count - 2, tail = mass[count - 1]!; k >= 0; k--) {
		call[k] = call[k + 1]! - tail * Math.expm1(-gap[k]!);
		tail = tail * Math.exp(-gap[k]!) + mass[k]!;
	}
	for (let k = 1, head = mass[0]!; k < count; k++) {
		put[k] = put[k - 1]! + head * Math.expm1(gap[k - 1]!);
		head = head * Math.exp(gap[k - 1]!) + mass[k]!;
	}
	let middle = 0;
	let room = -1;
	for (let k = 0; k < count; k++) {
		const here = Math.min(call[k]!, put[k]!) - overshoot[k]!;
		if (here > room) {
			room = here;
			middle = k;
		}
	}
	// Between the ends, both f and f - (1 - x) must exceed the overshoot. The hull starts on 1 - x and ends on
	// 0.
	const fits = (k: number): boolean => Math.min(call[k]!, put[k]!) >= overshoot[k]!;
	let start = middle;
	let end = middle;
	while (start > 0 && fits(start - 1)) start--;
	while (end + 1 < count && fits(end + 1)) end++;
	if (room < 0 || start === end || call[start]! < put[start]! || put[end]! < call[end]!) {
		return new Float64Array(count);
	}

	const lowered = (k: number): number => (k <= start ? put[k]! : k >= end ? call[k]! : overshoot[k]!);
	const result = new Float64Array(count);
	for (let k = start; k <= end; k++) {
		let value = mass[k]!;
		const c = lowered(k);
		if (k > 0) value += c / Math.expm1(gap[k - 1]!) + lowered(k - 1) / Math.expm1(-gap[k - 1]!);
		if (k + 1 < count) value += -c / Math.expm1(-gap[k]!) - lowered(k + 1) / Math.expm1(gap[k]!);
		result[k] = value;
	}
	return convexHull(result, gap, start, end);
}

/**
 * Removes every node with negative mass, where f is above the chord between its neighbors. The mass moves to
 * those neighbors, preserving P-mass and Q-mass, until none is negative.
 */
function convexHull(mass: Float64Array, gap: Float64Array, start: number, end: number): Float64Array {
	const count = mass.length;
	const pending: number[] = [];
	for (let k = start + 1; k < end; k++) if (mass[k]! < 0) pending.push(k);
	const previous = new Int32Array(count);
	const next = new Int32Array(count);
	for (let k = 0; k < count; k++) {
		previous[k] = k - 1;
		next[k] = k + 1;
	}
	/** The difference in loss from each node to the next remaining one. */
	const width = Float64Array.from(gap);
	const taken = new Uint8Array(count);
	for (let k = pending.pop(); k !== undefined; k = pending.pop()) {
		if (taken[k] === 1 || !(mass[k]! < 0)) continue;
		const left = previous[k]!;
		const right = next[k]!;
		const share = Math.expm1(-width[left]!) / Math.expm1(-width[left]! - width[k]!);
		mass[right] = mass[right]! + share * mass[k]!;
		mass[left] = mass[left]! + (1 - share) * mass[k]!;
		mass[k] = 0;
		taken[k] = 1;
		next[left] = right;
		previous[right] = left;
		width[left] = width[left]! + width[k]!;
		if (left !== start) pending.push(left);
		if (right !== end) pending.push(right);
	}
	// The first node can be negative only by rounding. Moving its mass up only lowers the bound.
	if (mass[start]! < 0) {
		mass[next[start]!] = mass[next[start]!]! + mass[start]!;
		mass[start] = 0;
	}
	return mass;
}
