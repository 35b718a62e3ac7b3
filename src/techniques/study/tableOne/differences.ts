/** Standardized differences between groups, as R's tableone computes them. Each is the mean over all pairs of groups. */

/** Returns undefined for fewer than two groups, or if a difference is infinite. */
function meanOverPairs<Group>(
	groups: readonly Group[],
	difference: (a: Group, b: Group) => number,
): number | undefined {
	const all = groups.flatMap((one, index) => groups.slice(0, index).map((other) => difference(one, other)));
	const mean = all.reduce((sum, value) => sum + value, 0) / all.length;
	return Number.isFinite(mean) ? mean : undefined;
}

export function differenceOfMeans(
	groups: readonly { readonly mean: number; readonly variance: number }[],
): number | undefined {
	return meanOverPairs(groups, (a, b) =>
		a.mean === b.mean ? 0 : Math.abs(a.mean - b.mean) / Math.sqrt((a.variance + b.variance) / 2),
	);
}

/**
 * Returns the Mahalanobis distance of Yang and Dalton (2012) under the mean of two multinomial covariances. By the
 * Sherman-Morrison formula, its square is Σ (p − q)² / (p + q) divided by Σ pq / (p + q).
 * @param groups each group's proportion of each level
 */
export function differenceOfProportions(groups: readonly (readonly number[])[]): number | undefined {
	return meanOverPairs(groups, (a, b) => {
		let [distance, overlap] = [0, 0];
		for (const [level, p] of a.entries()) {
			const q = b[level]!;
			if (p + q === 0) continue;
			distance += (p - q) ** 2 / (p + q);
			overlap += (p * q) / (p + q);
		}
		return Math.sqrt(distance / overlap);
	});
}
