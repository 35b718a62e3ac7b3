/**
 * Schedules a circuit into preprocessing and online rounds. A shared vector is x = known + hidden, where
 * `known` is public and `hidden` is secret-shared. Random hidden parts are independent of the inputs, so
 * their products are computed and verified during preprocessing. Every online message is therefore an opening
 * of self-verifying shares, and a product costs a round only when it is used as a factor.
 */

import type { Circuit, Instruction, Register } from "../circuit.ts";

/** The static timing of a register. */
interface Timing {
	readonly isPublic: boolean;
	/** Whether its public part depends only on constants. */
	readonly isKnownEarly: boolean;
	/** The preprocessing round after which its hidden part is available; undefined if it depends on inputs. */
	readonly preparedAfter: number | undefined;
	/** The online round after which the instruction can be evaluated. */
	readonly computedAfter: number;
	/** The online round after which its result is usable: one later if it needs an opening. */
	readonly readyAfter: number;
}

/**
 * One opening of a round. `remask` re-expresses a vector with the hidden part that its products were
 * preprocessed for.
 */
export interface Opening {
	readonly kind: "open" | "truncate" | "remask";
	readonly register: Register;
}

export interface Schedule {
	readonly timings: readonly Timing[];
	/** The random bits and products of hidden parts in each preprocessing round. */
	readonly preparations: readonly (readonly Register[])[];
	/** The factors whose hidden part depends on inputs. */
	readonly remasked: ReadonlySet<Register>;
	/**
	 * For each online round, the registers computed before it, in order, and its openings. The last layer opens
	 * nothing.
	 */
	readonly layers: readonly { readonly computed: readonly Register[]; readonly opened: readonly Opening[] }[];
}

export function scheduleOf({ instructions }: Circuit): Schedule {
	const timings: Timing[] = [];
	const remasked = new Set<Register>();
	const preparations: Register[][] = [];
	const layers: { computed: Register[]; opened: Opening[] }[] = [];
	const layer = (after: number) => {
		while (layers.length <= after) layers.push({ computed: [], opened: [] });
		return layers[after] as (typeof layers)[number];
	};
	const prepare = (round: number, register: Register) => {
		while (preparations.length < round) preparations.push([]);
		preparations[round - 1]?.push(register);
	};
	/** Returns a factor's timing, and remasks it if its hidden part depends on inputs. */
	const factorAt = (register: Register): Timing => {
		const timing = timings[register] as Timing;
		if (timing.preparedAfter !== undefined) return timing;
		if (!remasked.has(register)) {
			remasked.add(register);
			layer(timing.readyAfter).opened.push({ kind: "remask", register });
		}
		return { ...timing, isKnownEarly: false, preparedAfter: 0, readyAfter: timing.readyAfter + 1 };
	};

	for (const [register, instruction] of instructions.entries()) {
		const factors = factorsOf(instruction);
		const bothShared = factors.length === 2 && factors.every((factor) => !timings[factor]?.isPublic);
		const operands = operandsOf(instruction).map((operand) =>
			bothShared ? factorAt(operand) : (timings[operand] as Timing),
		);
		const isPublic =
			instruction.op === "constant" ||
			instruction.op === "coins" ||
			instruction.op === "open" ||
			(operands.length > 0 && operands.every((operand) => operand.isPublic));
		const computedAfter = Math.max(0, ...operands.map(({ readyAfter }) => readyAfter));
		const opening = isPublic && instruction.op !== "open" ? undefined : openingOf(instruction);
		let preparedAfter = isPublic ? undefined : preparedWith(instruction, operands);
		if (bothShared) {
			const round = 1 + Math.max(...operands.map((operand) => operand.preparedAfter ?? 0));
			prepare(round, register);
			preparedAfter = operands.every(({ isKnownEarly }) => isKnownEarly) ? round : undefined;
		}
		if (instruction.op === "randomBits") prepare(1, register);
		layer(computedAfter).computed.push(register);
		if (opening !== undefined) layer(computedAfter).opened.push({ kind: opening, register });
		timings.push({
			isPublic,
			isKnownEarly:
				opening === undefined &&
				instruction.op !== "input" &&
				instruction.op !== "coins" &&
				(bothShared || operands.every(({ isKnownEarly }) => isKnownEarly)),
			preparedAfter: opening === "truncate" ? 0 : preparedAfter,
			computedAfter,
			readyAfter: computedAfter + (opening === undefined ? 0 : 1),
		});
	}
	// Add a final layer that consumes the last round's openings.
	layer(timings.reduce((last, { readyAfter }) => Math.max(last, readyAfter), 0));
	return { timings, preparations, remasked, layers };
}

/** Returns the round after which a hidden part is available, unless it is a product of two hidden parts. */
function preparedWith({ op }: Instruction, operands: readonly Timing[]): number | undefined {
	if (op === "randomBits") return 1;
	const shared = operands.filter(({ isPublic }) => !isPublic);
	const scaled = op === "multiply" || op === "matmul";
	if (shared.some(({ preparedAfter }) => preparedAfter === undefined)) return undefined;
	if (scaled && operands.some(({ isPublic, isKnownEarly }) => isPublic && !isKnownEarly)) return undefined;
	return Math.max(0, ...shared.map(({ preparedAfter = 0 }) => preparedAfter));
}

function openingOf(instruction: Instruction): "open" | "truncate" | undefined {
	if (instruction.op === "open") return "open";
	return "shift" in instruction && instruction.op !== "shiftRight" && instruction.shift > 0
		? "truncate"
		: undefined;
}

function factorsOf(instruction: Instruction): readonly Register[] {
	return instruction.op === "multiply" || instruction.op === "matmul" ? [instruction.a, instruction.b] : [];
}

export function operandsOf(instruction: Instruction): readonly Register[] {
	switch (instruction.op) {
		case "input":
		case "constant":
		case "random":
		case "coins":
		case "randomBits":
		case "masks":
			return [];
		case "require":
			return [instruction.from, instruction.zeros];
		case "combine":
			return instruction.terms.map(({ from }) => from);
		case "join":
			return instruction.parts;
		case "multiply":
		case "matmul":
			return [instruction.a, instruction.b];
		default:
			return [instruction.from];
	}
}
