/**
 * Groups the products of two-party preprocessing and chooses how to compute each group. Both parties derive
 * this from the circuit.
 */
import { SLOTS } from "#crypto/mpc/products/encryptedProducts.ts";
import type { Circuit, Register } from "../../circuit.ts";
import { scheduleOf } from "../schedule.ts";
import { BitIndices } from "./bitIndices.ts";
import { costOf, layoutOf, type ProductGroup } from "./slotLayout.ts";

/**
 * The most products per round that use table lookups. Encryption takes seconds to start, but then needs about
 * 0.3 KB per product instead of 4.1 KB, and an eighth of the CPU time.
 */
const MAX_FROM_TABLES = 2000;
/** The smallest group of products that is worth its own ciphertexts. */
const FEWEST_ENCRYPTED = 500;

/** Registers whose products are equally large, in order. */
export interface RegisterGroup extends ProductGroup {
	readonly registers: readonly Register[];
	/**
	 * Whether they share the left factor, and are computed as one product with the right factors side by side.
	 */
	readonly isJoined: boolean;
}

/** Returns the groups of one preprocessing round that are computed with homomorphic encryption. */
export function encryptedGroups(
	circuit: Circuit,
	places: BitIndices,
	registers: readonly Register[],
): readonly RegisterGroup[] {
	const groups = new Map<string, RegisterGroup>();
	let products = 0;
	for (const register of registers) {
		const instruction = circuit.instructions[register];
		if (places.of(register) !== undefined || (instruction?.op !== "multiply" && instruction?.op !== "matmul"))
			continue;
		const length = circuit.lengths[register] as number;
		const isMatrix = instruction.op === "matmul";
		const { rows, inner, columns } = isMatrix ? instruction : { rows: 1, inner: 1, columns: 1 };
		// A vector's inner product with itself also counts as a square.
		const isSquare = instruction.a === instruction.b && rows * columns === 1;
		const kind = `${rows} ${inner} ${columns} ${isMatrix} ${isSquare}`;
		const known = groups.get(kind);
		groups.set(kind, {
			rows,
			inner,
			columns,
			isSquare,
			count: (known?.count ?? 0) + (isMatrix ? 1 : length),
			registers: [...(known?.registers ?? []), register],
			isJoined: false,
		});
		products += inner * length;
	}
	if (products <= MAX_FROM_TABLES) return [];
	return [...groups.values()]
		.filter(({ count, rows, inner, columns }) => count * rows * inner * columns >= FEWEST_ENCRYPTED)
		.map((group) => joinedWhereCheaper(circuit, group));
}

function joinedWhereCheaper({ instructions }: Circuit, group: RegisterGroup): RegisterGroup {
	const lefts = new Set(
		group.registers.map((register) => {
			const instruction = instructions[register];
			return instruction?.op === "matmul" ? instruction.a : undefined;
		}),
	);
	if (group.count === 1 || lefts.size > 1 || lefts.has(undefined)) return group;
	const together = { ...group, count: 1, columns: group.count * group.columns, isJoined: true };
	return costOf(layoutOf(together, SLOTS)) < costOf(layoutOf(group, SLOTS)) ? together : group;
}

/** Whether two parties need a `ProductRing` for a circuit. */
export function needsEncryption(circuit: Circuit, { preparations } = scheduleOf(circuit)): boolean {
	const places = new BitIndices(circuit);
	return preparations.some((registers) => encryptedGroups(circuit, places, registers).length > 0);
}
