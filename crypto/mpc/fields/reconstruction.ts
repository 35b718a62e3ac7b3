/**
 * Robust reconstruction of Shamir sharings. It checks that all shares are consistent and identifies wrong
 * ones by Reed-Solomon decoding (Gao 2003), in time quadratic in the number of parties. Opened values are
 * public, so this code is not constant time.
 */
import { AlthingError } from "../../error.ts";
import type { Field } from "./field.ts";

export interface Opened {
	readonly secrets: BigUint64Array;
	/** The indices of the parties that sent wrong shares. */
	readonly wrong: readonly number[];
}

/**
 * Reconstructs a shared vector. Wrong shares go undetected with probability below 2^-60.
 * @param byPlace each party's shares (party i's point is i + 1), or undefined if missing
 * @returns undefined if more than (shares - degree - 1) / 2 are wrong, so that they cannot be identified
 */
export function reconstruct(
	field: Field,
	byPlace: readonly (BigUint64Array | undefined)[],
	degree: number,
): Opened | undefined {
	const points = byPlace.flatMap((share, place) => (share === undefined ? [] : [place + 1]));
	const shares = byPlace.filter((share) => share !== undefined);
	if (!(degree >= 0 && degree < points.length))
		throw new AlthingError(
			"crypto.bad_value",
			`${points.length} shares cannot reconstruct a polynomial of degree ${degree}.`,
		);
	const some = shares.slice(0, degree + 1);
	const secrets = field.combine(some, field.weightsAt(0, points.slice(0, degree + 1)));
	if (some.length === shares.length) return { secrets, wrong: [] };
	const factors = parity(field, points, degree);
	if (some.length === shares.length - 1 && field.combine(shares, factors).every((word) => word === 0n))
		return { secrets, wrong: [] };
	// Compress each party's vector to one element, using secret random weights.
	const weights = field.random(field.lengthOf(secrets));
	const numbers = shares.map(
		(share) => field.toIntegers(field.matmul(share, weights, 1, field.lengthOf(share), 1))[0] as bigint,
	);
	const rest = numbers.reduce((sum, number, i) => sum + number * (factors[i] as bigint), 0n);
	if (rest % field.modulus === 0n) return { secrets, wrong: [] };
	const wrong = wrongValues(field, numbers, degree, points);
	if (wrong === undefined) return undefined;
	const right = [...shares.keys()].filter((i) => !wrong.includes(i)).slice(0, degree + 1);
	return {
		secrets: field.combine(
			right.map((i) => shares[i] as BigUint64Array),
			field.weightsAt(
				0,
				right.map((i) => points[i] as number),
			),
		),
		wrong: wrong.map((i) => (points[i] as number) - 1),
	};
}

/**
 * Returns a random parity check: factors whose inner product with the evaluations of any polynomial of this
 * degree is zero. They are the Lagrange weights at zero, times x, times a random polynomial of the remaining
 * degree.
 */
function parity(field: Field, points: readonly number[], degree: number): bigint[] {
	const free = points.length - degree - 1;
	const coefficients = free === 1 ? [1n] : field.toIntegers(field.random(free));
	const weights = field.weightsAt(0, points);
	return points.map((point, i) => {
		const x = BigInt(point);
		return ((((weights[i] as bigint) * x) % field.modulus) * valueAt(field, coefficients, x)) % field.modulus;
	});
}

/**
 * Returns the indices of the values that are not on the polynomial through the others.
 * @param at the evaluation points; 1, 2, ... by default
 * @returns undefined if more than (values - degree - 1) / 2 are wrong
 */
export function wrongValues(
	field: Field,
	values: readonly bigint[],
	degree: number,
	at: readonly number[] = values.map((_, i) => i + 1),
): readonly number[] | undefined {
	const points = at.map(BigInt);
	// Run the extended Euclidean algorithm on the vanishing and the interpolating polynomial. The first
	// remainder of low enough degree is the message polynomial times the error locator, which is the cofactor.
	let [previous, current] = [vanishing(field, points), interpolated(field, points, values)];
	let [previousCofactor, cofactor] = [[], [1n]] as [bigint[], bigint[]];
	while (2 * (current.length - 1) >= points.length + degree + 1) {
		const [quotient, rest] = divided(field, previous, current);
		[previous, current] = [current, rest];
		[previousCofactor, cofactor] = [cofactor, minusProduct(field, previousCofactor, quotient, cofactor)];
	}
	const [polynomial, rest] = divided(field, current, cofactor);
	if (rest.length > 0 || polynomial.length > degree + 1) return undefined;
	const wrong = points.flatMap((x, i) =>
		(valueAt(field, polynomial, x) - (values[i] as bigint)) % field.modulus === 0n ? [] : [i],
	);
	return 2 * wrong.length <= points.length - degree - 1 ? wrong : undefined;
}

/** Coefficients, lowest first, without trailing zeros. The zero polynomial is empty. */
type Polynomial = readonly bigint[];

function valueAt({ modulus }: Field, polynomial: Polynomial, x: bigint): bigint {
	return polynomial.reduceRight((sum, coefficient) => (sum * x + coefficient) % modulus, 0n);
}

/** Returns the monic polynomial that is zero at all points. */
function vanishing(field: Field, points: readonly bigint[]): bigint[] {
	return points.reduce<bigint[]>((product, point) => timesLinear(field, product, point), [1n]);
}

/** Multiplies by (x - point). */
function timesLinear({ modulus }: Field, polynomial: Polynomial, point: bigint): bigint[] {
	return [0n, ...polynomial].map((coefficient, i) => (coefficient - point * (polynomial[i] ?? 0n)) % modulus);
}

/** Returns the lowest-degree polynomial through all values, by Newton interpolation. */
function interpolated(field: Field, points: readonly bigint[], values: readonly bigint[]): bigint[] {
	const p = field.modulus;
	const differences = values.map((value) => value % p);
	for (let order = 1; order < points.length; order++)
		for (let j = points.length - 1; j >= order; j--) {
			const rise = (differences[j] as bigint) - (differences[j - 1] as bigint);
			differences[j] = (rise * field.invert((points[j] as bigint) - (points[j - order] as bigint))) % p;
		}
	let polynomial: bigint[] = [];
	for (const [i, difference] of [...differences.entries()].reverse()) {
		polynomial = timesLinear(field, polynomial, points[i] as bigint);
		polynomial[0] = ((polynomial[0] ?? 0n) + difference) % p;
	}
	return trimmed(polynomial);
}

/** Returns the quotient and remainder. */
function divided(field: Field, dividend: Polynomial, divisor: Polynomial): [bigint[], bigint[]] {
	const p = field.modulus;
	const rest = [...dividend];
	const quotient: bigint[] = [];
	const inverse = field.invert(divisor.at(-1) as bigint);
	for (let shift = dividend.length - divisor.length; shift >= 0; shift--) {
		const factor = ((rest.pop() as bigint) * inverse) % p;
		quotient[shift] = factor;
		for (let i = 0; i < divisor.length - 1; i++)
			rest[shift + i] = ((rest[shift + i] as bigint) - factor * (divisor[i] as bigint)) % p;
	}
	return [quotient, trimmed(rest)];
}

/** a - b c */
function minusProduct({ modulus }: Field, a: Polynomial, b: Polynomial, c: Polynomial): bigint[] {
	const result = Array.from({ length: Math.max(a.length, b.length + c.length - 1) }, (_, i) => a[i] ?? 0n);
	for (const [i, one] of b.entries())
		for (const [j, other] of c.entries()) result[i + j] = ((result[i + j] as bigint) - one * other) % modulus;
	return trimmed(result);
}

function trimmed(polynomial: bigint[]): bigint[] {
	while (polynomial.at(-1) === 0n) polynomial.pop();
	return polynomial;
}
