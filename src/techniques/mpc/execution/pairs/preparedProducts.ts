/**
 * Groups the products of two-party preprocessing and chooses how to compute each group. Both parties derive
 * this from the circuit.
 */
import { SLOTS } from "../../../../../crypto/mpc/products/encryptedProducts.ts";
import type { Circuit, Register } from "../../circuit.ts";
import { scheduleOf } from "../schedule.ts";
import { BitPlaces } from "./bitPlaces.ts";
import { costOf, layoutOf, type ProductGroup } from "./slotLayout.ts";

/**
 * Products of elements that a round has from tables; more are made under encryption, which takes seconds to start. For 8,192
 * products tables take 146 us of CPU and 4.1 KB each, encryption 19 us and 0.3 KB.
 */
const MAX_FROM_TABLES = 2000;
/** As many of a kind are worth vectors of their own. */
const FEWEST_ENCRYPTED = 500;

/** Registers whose products are equally large, in order. */
export interface RegisterGroup extends ProductGroup {
	readonly registers: readonly Register[];
	/** They have the left factor in common: it is one product, of the right ones side by side. */
	readonly isJoined: boolean;
}

/** By round of preparation what is made under encryption. */
export function encryptedGroups(
	circuit: Circuit,
	places: BitPlaces,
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
		// An inner product with itself is one, too.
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
	const places = new BitPlaces(circuit);
	return preparations.some((registers) => encryptedGroups(circuit, places, registers).length > 0);
}
