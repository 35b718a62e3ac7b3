/**
 * A small survival analysis between two organizations and a third without records. The second one shares negative counts
 * and reads every opening, to learn from a range check whether the first one's counts make up for them.
 */
import { AlthingError } from "#crypto/error.ts";
import { FIELDS } from "#crypto/mpc/fields/field.ts";
import { openedFrom } from "#src/techniques/mpc/execution/openings.ts";
import { survival } from "#src/techniques/mpc/programs/survival/survival.ts";
import { StageCircuit } from "#src/techniques/mpc/stageCircuit.ts";
import { MpcSimulation } from "./mpcSimulation.ts";

export const PROBER = 1;
/** A masked value is this small with probability 2^-24 or less. */
const UNMASKED = 2n ** 16n;

const stage = new StageCircuit("p127", { parties: 3, contributors: 2, isPrivate: false });
const choice = survival.schema.parse({
	name: "survival",
	time: "months",
	// Time 0 alone keeps the circuit small.
	until: 0.5,
	event: { column: "outcome", equals: "died" },
	maximumRecordsPerSite: 100,
});
survival.write(stage, choice, undefined as never);
const CIRCUIT = stage.build();
const CELLS = CIRCUIT.lengths[CIRCUIT.instructions.findIndex(({ op }) => op === "input")]!;

/** The unmasked values that the shares of a turn open, as `index=value`; none where the turn is no opening. */
function unmaskedIn(received: readonly Uint8Array[]): string[] {
	const field = FIELDS.p127;
	const { length } = received[0]!;
	if (length === 0 || length % 16 !== 0 || received.some((bytes) => bytes.length !== length)) return [];
	try {
		const shares = received.map((bytes) => field.decode(bytes, length / 16));
		return field
			.toIntegers(openedFrom(field, shares, 1))
			.flatMap((value, index) => (value > -UNMASKED && value < UNMASKED ? `${index}=${value}` : []));
	} catch (error) {
		if (error instanceof AlthingError) return [];
		throw error;
	}
}

/**
 * @param count in each cell of the honest organization's table
 * @returns the simulation, and by attempt the unmasked values that the prober saw in each turn after its inputs
 */
export function probedSurvival(count: number): { mpc: MpcSimulation; views: string[][] } {
	const views: string[][] = [];
	const table = (each: number) => ({
		fineEnds: new Float64Array(CELLS).fill(each),
		records: Float64Array.of(CELLS * each),
	});
	const mpc = new MpcSimulation({
		program: {
			circuits: [CIRCUIT],
			inputsOf: (index) => table(index === PROBER ? -views.push([]) : count),
		},
		onTurnAfterInputs(index, received) {
			if (index === PROBER) views.at(-1)?.push(unmaskedIn(received).join());
		},
	});
	return { mpc, views };
}
