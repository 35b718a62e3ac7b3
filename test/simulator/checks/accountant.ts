/**
 * Gaussian differential privacy (Dong, Roth and Su 2022). Gaussian mechanisms compose exactly by adding the squares of
 * their mu, and Theorem 8 of Balle and Wang (2018) converts between mu and (epsilon, delta) without loss.
 */

/** Returns P(Z > x) / density(x) for x >= 0, by a power series near 0 and a continued fraction beyond. */
function computeMillsRatio(x: number): number {
	if (x < 3) {
		let sum = 0;
		for (let [term, n] = [x, 1]; term > 1e-18; n += 2, term *= (x * x) / n) sum += term;
		return Math.sqrt(Math.PI / 2) * Math.exp((x * x) / 2) - sum;
	}
	let fraction = x;
	for (let n = 60; n > 0; n--) fraction = x + n / fraction;
	return 1 / fraction;
}

function computeDelta(mu: number, epsilon: number): number {
	const [low, high] = [epsilon / mu - mu / 2, epsilon / mu + mu / 2];
	const density = Math.exp((-low * low) / 2) / Math.sqrt(2 * Math.PI);
	const tail = low >= 0 ? density * computeMillsRatio(low) : 1 - density * computeMillsRatio(-low);
	// The density at `high` times exp(epsilon) equals the density at `low`.
	return tail - density * computeMillsRatio(high);
}

/** Returns the point from 0 to 1,000 at which a condition stops being true. */
function bisect(isBelow: (x: number) => boolean): number {
	let [low, high] = [0, 1000];
	for (let step = 0; step < 50; step++) {
		const middle = (low + high) / 2;
		if (isBelow(middle)) low = middle;
		else high = middle;
	}
	return low;
}

/** Returns sensitivity / standard deviation of the Gaussian mechanism that spends exactly this budget. */
export function calibrateMu(epsilon: number, delta: number): number {
	return bisect((mu) => computeDelta(mu, epsilon) < delta);
}

export function computeEpsilon(mu: number, delta: number): number {
	return mu === 0 ? 0 : bisect((epsilon) => computeDelta(mu, epsilon) > delta);
}
