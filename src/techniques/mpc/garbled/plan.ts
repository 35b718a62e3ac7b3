/** Plans a garbled circuit job: checks the participants and computes the circuit's hash and cost. */

import { AlthingError } from "#crypto/error.ts";
import { booleanCircuitHash } from "#crypto/mpc/circuits/circuit.ts";
import { LABEL_BYTES } from "#crypto/mpc/circuits/labelHash.ts";
import { scheduleOf } from "#crypto/mpc/circuits/schedule.ts";
import { howToAmend } from "#src/jobs/charterRule.ts";
import type { Participation } from "#src/jobs/participation.ts";
import { choiceOf, type JobWithProgram } from "../countedRows.ts";
import type { ProgramChoice } from "../program.ts";
import type { MpcPlan } from "../stagePlan.ts";
import { ALL_GARBLED_PROGRAMS } from "./allPrograms.ts";
import type { GarbledProgram } from "./program.ts";
import { type PartyCount, ProgramCircuit, type WrittenCircuit } from "./programCircuit.ts";
import { bytesByTurn } from "./traffic.ts";

/** The number of malicious parties tolerated, by number of parties. */
const CORRUPT = { 2: 0, 3: 1 } as const;
/** The memory per gate, including its schedule entry, for any number of lanes. */
const BYTES_PER_GATE = 500;

/** The keys of a job that determine its garbled circuit. */
type GarbledJob = JobWithProgram<ProgramChoice> & {
	readonly data: { readonly from?: readonly string[] | undefined };
};

export function garbledProgramOf({ program: { name } }: Pick<GarbledJob, "program">): GarbledProgram {
	// The schema accepts no other names.
	return ALL_GARBLED_PROGRAMS.find((program) => program.name === name) as GarbledProgram;
}

export function writtenCircuit(spec: GarbledJob, parties: number): WrittenCircuit {
	const circuit = new ProgramCircuit(spec.data.from?.length ?? parties, parties as PartyCount);
	garbledProgramOf(spec).write(choiceOf(spec), circuit);
	return circuit.written();
}

/** @throws AlthingError `job.invalid`, `job.too_many_corrupt` */
export function planGarbled(spec: GarbledJob, { participants, corruption }: Participation): MpcPlan {
	if (participants !== 2 && participants !== 3)
		throw new AlthingError(
			"job.invalid",
			`A garbled circuit is computed by two or three organizations, not ${participants}. For more, use protocol secret_sharing.`,
			{ participants },
		);
	const contributors = spec.data.from?.length ?? participants;
	if (contributors < 2)
		throw new AlthingError(
			"job.invalid",
			"Only one organization has records for this job, so the result would be its own. List at least two in data.from.",
		);
	const threshold = CORRUPT[participants];
	if (corruption > threshold)
		throw new AlthingError(
			"job.too_many_corrupt",
			`The charter assumes up to ${corruption} corrupt members, but a garbled circuit among ${participants} parties tolerates ${threshold}.${participants === 2 ? " Let a third organization take part; it needs no records." : ""} ${howToAmend("assumedCorruptFraction")}`,
			{ corruption, threshold },
		);
	const written = writtenCircuit(spec, participants);
	const { circuit } = written;
	return {
		parties: participants,
		contributors,
		threshold,
		stage: {
			hash: booleanCircuitHash(circuit),
			noise: [],
			event: undefined,
			extraDelta: 0,
			elements: scheduleOf(circuit).lanes,
			libraryBytes: circuit.gates.length * BYTES_PER_GATE,
			largestTurn: Math.ceil(Math.max(...bytesByTurn(written).flat()) / LABEL_BYTES),
		},
	};
}
