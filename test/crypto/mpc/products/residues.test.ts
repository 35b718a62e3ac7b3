import { expect, it } from "vitest";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { MAX_ELEMENTS } from "#crypto/mpc/products/residueKernel.ts";
import { Residues } from "#crypto/mpc/products/residues.ts";

const PRIMES = [245759n, 688127n, 1048575n, 1228799n, 1540095n, 1835007n].map((less) => 2n ** 52n - less);

it.each([FIELDS.p61, FIELDS.p127])("finds masked products of elements again in $name", (field) => {
	const residues = new Residues(field, PRIMES);
	const factors = [0, 1].map(() => {
		const elements = field.random(MAX_ELEMENTS);
		elements.set(field.fromIntegers([-1n, 0n, 1n]));
		return elements;
	});
	const [x, y] = factors as [BigUint64Array, BigUint64Array];
	const [a, b, masks] = [residues.of(x), residues.of(y), residues.random(MAX_ELEMENTS)];
	const masked = PRIMES.map((prime, i) =>
		masks[i]!.map((mask, at) => (mask + a[i]![at]! * b[i]![at]!) % prime),
	);
	const products = field.subtract(residues.elements(masked), residues.elements(masks));
	expect(products).toEqual(field.multiply(x, y));
	for (const [i, prime] of PRIMES.entries())
		expect([a, masks].every((all) => all[i]!.every((residue) => residue < prime))).toBe(true);
});
