/** Plans an MPC job: the computing parties, the circuit, and the noise for its outputs. */

import { AlthingError } from "#crypto/error.ts";
import { thresholdAmong } from "#crypto/mpc/fields/setKeys.ts";
import { withNames } from "../../data/features/featureColumns.ts";
import { howToAmend } from "../../jobs/charterRule.ts";
import type { Participation } from "../../jobs/participation.ts";
import { sumOf } from "../../statistics/sumOf.ts";
import { withCaveats } from "./caveats.ts";
import { type Circuit, circuitHash, MAX_PARTIES_WITH_INTEGERS } from "./circuit.ts";
import { committeeSize, drawCommittee } from "./committee.ts";
import { choiceOf } from "./countedRows.ts";
import { expandsKeys } from "./execution/demand.ts";
import { type ComputingHost, PartyHost } from "./execution/host.ts";
import { BITS_PER_CHECK, checkedBits } from "./execution/inputs.ts";
import { preparationMessages } from "./execution/pairs/pairTraffic.ts";
import { needsEncryption } from "./execution/pairs/preparedProducts.ts";
import { ringFor } from "./execution/party.ts";
import { scheduleOf } from "./execution/schedule.ts";
import { largestTurnOf } from "./execution/traffic.ts";
import { GarbledHost } from "./garbled/execution/host.ts";
import { garbledProgramOf, planGarbled, writtenCircuit } from "./garbled/plan.ts";
import { requireNoised } from "./noiseCheck.ts";
import { requireSafeOpenings } from "./openingCheck.ts";
import { plannedNoise } from "./plannedNoise.ts";
import type { Opened } from "./program.ts";
import { sizedJob } from "./recordCaps.ts";
import { readResult } from "./result.ts";
import { programOf, type ResolvedMpcJob } from "./specification.ts";
import { type NoisedVector, StageCircuit } from "./stageCircuit.ts";
import type { MpcPlan, PlannedStage } from "./stagePlan.ts";

/**
 * @throws AlthingError `job.too_few_parties`, `job.too_many_corrupt`, `mpc.malformed_program`, `mpc.number_too_large`,
 *   `privacy.*`
 */
export function planMpc(spec: ResolvedMpcJob, who: Participation): MpcPlan {
	const plan = spec.protocol === "garbled_circuits" ? planGarbled : planShared;
	return { ...plan(sizedJob(spec, who), who), largestSize: who.largestSize };
}

function planShared(spec: ResolvedMpcJob, who: Participation): MpcPlan {
	const { participants, corruption } = who;
	if (participants < 2)
		throw new AlthingError("job.too_few_parties", "MPC requires at least two organizations.", {
			participants,
		});
	const contributors = spec.data.from?.length ?? participants;
	const all = writeStage(spec, { parties: participants, contributors });
	const committee =
		participants > MAX_PARTIES_WITH_INTEGERS && takesBits(all.circuit)
			? committeeSize(participants, corruption)
			: undefined;
	if (committee !== undefined && spec.data.from !== undefined)
		throw new AlthingError(
			"job.invalid",
			`With ${participants} participants, this program runs on a committee and all participants contribute records. Leave out data.from, or propose the job to at most ${MAX_PARTIES_WITH_INTEGERS} organizations.`,
		);
	const parties = committee ?? participants;
	const threshold = thresholdAmong(parties);
	// Two parties cannot detect each other's cheating.
	const withstood = parties === 2 ? 0 : threshold;
	if (committee === undefined && corruption > withstood)
		throw new AlthingError(
			"job.too_many_corrupt",
			`The charter assumes up to ${corruption} corrupt members, but secret sharing among ${parties} parties tolerates ${withstood}.${parties === 2 ? " Let a third organization take part; it needs no records." : ""} ${howToAmend("assumedCorruptFraction")}`,
			{ corruption, threshold: withstood },
		);
	const stage = committee === undefined ? all : writeStage(spec, { parties, contributors });
	if (parties > MAX_PARTIES_WITH_INTEGERS) requireMemory(stage.circuit, who, parties);
	requireSafeOpenings(stage.circuit);
	if (spec.privacy.mechanism !== "none") requireNoised(stage.circuit, stage.noised);
	// Only the computing parties draw noise, and only their honest majority is relied on.
	const drawing = {
		participants: parties,
		minimumSurvivors: parties,
		corruption: Math.min(corruption, threshold),
	};
	return {
		parties,
		contributors,
		threshold,
		stage: withNoise(spec, drawing, stage),
	};
}

/**
 * Orders the participants by party index: contributors first if all compute, and otherwise the committee
 * first. Each group keeps the order of the job's start.
 * @param seed 32 bytes that no party could choose
 * @throws AlthingError `job.missing_participant` if the job names an organization that is not a participant
 */
export function placesOf<Peer extends string>(
	spec: ResolvedMpcJob,
	participants: readonly Peer[],
	{ parties }: Pick<MpcPlan, "parties">,
	seed: Uint8Array,
): readonly Peer[] {
	const from: readonly string[] = spec.data.from ?? participants;
	const missing = [...from, ...(spec.results.to ?? [])].find(
		(peer) => !(participants as readonly string[]).includes(peer),
	);
	if (missing !== undefined)
		throw new AlthingError(
			"job.missing_participant",
			`The job names ${missing}, which is not a participant. Propose the job again once that organization can accept, or leave it out.`,
			{ missing },
		);
	const inOrder = [
		...participants.filter((peer) => from.includes(peer)),
		...participants.filter((peer) => !from.includes(peer)),
	];
	return drawCommittee(inOrder, parties, seed);
}

/** The most elements that a party can hold in one stage, about 2 GB. */
const MAX_ELEMENTS = 2 ** 24;

/**
 * Above 16 parties, each truncation takes about a hundred random bits, which exceeds most nodes' memory for a
 * regression.
 * @throws AlthingError `job.too_many_parties`
 */
function requireMemory(circuit: Circuit, { participants, corruption }: Participation, parties: number): void {
	const elements = sumOf(circuit.lengths);
	if (elements <= MAX_ELEMENTS) return;
	throw new AlthingError(
		"job.too_many_parties",
		`With ${participants} participants and up to ${corruption} corrupt, an honest majority needs ${parties} computing parties, and this program needs too much memory for that many. Propose it to fewer organizations, or train with robustness.mode: norm_bound.`,
		{ participants, corruption, parties, elements },
	);
}

/**
 * Returns the memory used by input bits, in vector elements. A bit uses half an element, and three while it
 * is checked. If its mask is dealt, it uses ten field elements in transit: two each when dealt, sent,
 * received, decoded and extracted.
 */
function inputCheckElements(circuit: Circuit): number {
	const bits = checkedBits(circuit);
	return Math.ceil(bits * (expandsKeys(circuit) ? 0.5 : 1.25)) + 3 * Math.min(bits, BITS_PER_CHECK);
}

/**
 * Fixed-point arithmetic and comparisons use random bits, and are costly enough to delegate to a committee.
 */
function takesBits({ instructions }: Circuit): boolean {
	return instructions.some(({ op }) => op === "randomBits");
}

export interface WrittenStage {
	readonly circuit: Circuit;
	readonly noised: StageCircuit["noisedRegisters"];
	readonly vectors: readonly NoisedVector[];
}

/** The size of an element of the larger field. */
const ELEMENT_BYTES = 16;
/** The memory of two-party encryption, including keys and ciphertexts in progress. */
const LIBRARY_BYTES = 300 * 2 ** 20;

/**
 * Builds the program's circuit. Every party does this independently.
 * @param isPrivate whether to build the form that adds noise
 * @throws AlthingError `mpc.*`
 */
export function writeStage(
	spec: ResolvedMpcJob,
	of: Pick<MpcPlan, "parties" | "contributors">,
	isPrivate = spec.privacy.mechanism !== "none",
): WrittenStage {
	const isExact = spec.privacy.mechanism === "none";
	const program = programOf(spec);
	const stage = new StageCircuit(program.field, {
		...of,
		isPrivate,
		isExact,
		joinedRecords: spec.data.records,
	});
	program.write(stage, choiceOf(spec), spec.data.description);
	return { circuit: stage.build(), noised: stage.noisedRegisters, vectors: stage.noisedVectors };
}

/** Two-party preprocessing sends messages that are larger than the products themselves. */
function betweenTwo(circuit: Circuit): Pick<PlannedStage, "largestTurn" | "libraryBytes"> {
	const schedule = scheduleOf(circuit);
	const largestMessage = Math.max(...preparationMessages(circuit, schedule));
	return {
		largestTurn: Math.max(largestTurnOf(circuit, schedule), Math.ceil(largestMessage / ELEMENT_BYTES)),
		libraryBytes: needsEncryption(circuit, schedule) ? LIBRARY_BYTES : 0,
	};
}

/**
 * Plans the stage, with noise calibrated to the job's privacy guarantee.
 * @throws AlthingError `privacy.*`
 */
export function withNoise(
	spec: ResolvedMpcJob,
	who: Participation,
	{ circuit, vectors }: WrittenStage,
): PlannedStage {
	return {
		hash: circuitHash(circuit),
		...plannedNoise(spec.privacy, who, vectors),
		elements: sumOf(circuit.lengths) + inputCheckElements(circuit),
		...(circuit.parties === 2 ? betweenTwo(circuit) : { largestTurn: largestTurnOf(circuit) }),
	};
}

/** The setting of an MPC program. */
export interface ProgramSetting {
	readonly spec: ResolvedMpcJob;
	/** The number of computing parties. */
	readonly parties: number;
	readonly participants: number;
	/** This node's index among the participants. Computing parties come first. */
	readonly party: number;
	readonly threshold: number;
}

/**
 * Creates one participant's host, in the worker thread that holds its vectors.
 * @param of the job with its caps filled in (`sizedJob`); computing parties have the first indices
 */
export async function partyHost(of: ProgramSetting): Promise<ComputingHost> {
	const { spec, parties, participants, party, threshold } = of;
	if (spec.protocol === "garbled_circuits") return new GarbledHost(writtenCircuit(spec, parties), party);
	const contributors = spec.data.from?.length ?? participants;
	const circuits = [writeStage(spec, { parties, contributors }).circuit];
	return new PartyHost(circuits, party, threshold, participants, await ringFor(circuits));
}

/**
 * Builds the result for users.
 * @param places peer IDs by party index
 * @param learned the result of `ComputingHost.open` for each stage, of which a program has one
 * @param header the feature names in this organization's file, if any; the job may give only their number
 */
export function resultOf(
	agreed: ResolvedMpcJob,
	plan: MpcPlan,
	places: readonly string[],
	learned: readonly Uint8Array[],
	header: readonly string[] = [],
): object {
	const spec = sizedJob(agreed, plan);
	const { parties, contributors, stage } = plan;
	const outputs = Object.assign({}, ...learned.map(readResult)) as Record<string, bigint[]>;
	const { description, records } = spec.data;
	// Vertically partitioned data has no shared schema.
	const schema =
		records === undefined ? { ...description, features: withNames(description.features, header) } : undefined;
	if (spec.protocol === "garbled_circuits") {
		const told = { outputs, contributors: places.slice(0, contributors) };
		return withCaveats(garbledProgramOf(spec).result(spec.program, told), spec, schema);
	}
	const opened: Opened = {
		outputs,
		contributors,
		organizations: places.slice(0, contributors),
		deviation: (name) => {
			const share = stage.noise.find((one) => one.name === name);
			return share === undefined ? 0 : share.sigmaLocal * Math.sqrt(parties);
		},
	};
	return withCaveats(programOf(spec).result(choiceOf(spec), opened, schema ?? description), spec, schema);
}
