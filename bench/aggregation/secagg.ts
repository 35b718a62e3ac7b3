/** Measures secure aggregation on whole cohorts with real protocol messages, using all cores. */
import { availableParallelism } from "node:os";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { rulesSchema } from "../../protocols/federation/charter/rules.ts";
import type { Bench, Table } from "../bench.ts";
import { type CohortRun, runCohort, verificationSeconds } from "./secaggCohort.ts";
import { type Setting, settingOf } from "./secaggSetting.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly participants: readonly number[];
	readonly parameters: readonly number[];
	readonly dropout: readonly number[];
	readonly tolerated: readonly number[];
	readonly bits: readonly number[];
	readonly threads: readonly number[];
	readonly megabits: readonly number[];
	readonly access: readonly number[];
	readonly latency: readonly number[];
}

/** The default rules of a new charter. */
const RULES = rulesSchema.parse({});
const MIB = 2 ** 20;
/** The time that an aggregation among 1,000 may take. */
const REQUIRED_SECONDS = 30;

type Row = Table["rows"][number];

export const secagg: Bench<Options> = {
	name: "secagg",
	summary: "CPU, traffic, memory and critical path of secure aggregation, in one process",
	options: {
		participants: { description: "cohort sizes, 3 to 1024", default: [10, 50, 100, 300, 1000] },
		parameters: { description: "coordinates of the vector", default: [10_000, 100_000, 1_000_000] },
		dropout: {
			description: "fraction of the cohort that drops out after key exchange",
			default: [0, 0.05, 0.3],
		},
		tolerated: {
			description: "fraction that may be missing from the sum, at least the dropout",
			default: [0.1],
		},
		bits: { description: "ring modulus, 8 to 32", default: [16] },
		threads: { description: "worker threads of participants", default: [availableParallelism()] },
		megabits: {
			description: "Mbit/s of the coordinator's link, for the critical path",
			default: [1000, 100],
		},
		access: {
			description: "Mbit/s of every other participant's link, for the critical path",
			default: [100],
		},
		latency: { description: "round-trip time in ms, for the critical path", default: [80] },
		memory: { description: "1 to measure peak memory, in a second run", default: [0] },
	},
	libraries: ["cborg"],
	notes: [
		"The coordinator runs in one thread and the participants in the others. Every message is encoded, decoded, signed and verified, with no latency. Vector operations, which a node sends to a worker thread, run inline.",
		"Participants drop out after key exchange and before sending their input. This is the most expensive moment, because their masks must be recovered and removed. Their links close, so the coordinator does not wait for them. Relays are chosen among the members whose inputs arrived, so no relay drops out. No timer runs, and the critical path has no wait for a silent member.",
		"Work on identical bytes is done once per thread: signature checks, decoding and hashing of relayed statements, checks of the survivors' certificate and of the opening, unmasking, and parsing keys and ordering the ring. `aloneSeconds` adds back all but the last, giving a participant's cost on its own machine with compiled code. Nothing else is shared. The `spared` columns show each saving.",
		"Per-participant measurements are means (or maxima, where labeled) over the survivors other than the coordinator. Bytes count both directions. Naive bytes are 4 per parameter, sent once in plaintext.",
		"coordinatorPeakMiB is the peak growth of the coordinator thread's heap and buffers, sampled three times per stage after garbage collection. It covers per-member state, the coordinator's own participation and messages in transit. Inputs are summed as they arrive.",
		"participantPeakMiB is the same per participant. It covers the plain and masked vectors and sums that are held at one time, but not a few MiB of temporary memory.",
		"criticalSeconds is the CPU on the longest path if every participant had a machine: the coordinator's, and in each phase the slowest participant's with the median's share of what was computed once.",
		"The critical path adds the time that the coordinator's bytes need on its link, in each phase the time that the busiest participant's bytes need on its own, and half a round trip for each message in the longest chain. It assumes that nothing overlaps and one core at each machine. It leaves out the disk, the links' encryption and congestion control.",
		"Phase times add up a participant's own steps by phase, including encoding and decoding, and its vector operations by kind. The thread's CPU clock advances in scheduler ticks, so times of a few milliseconds are imprecise.",
	],
	async run(options) {
		const { participants, parameters, dropout, tolerated, bits, threads, memory } = options;
		const { megabits, access, latency } = options;
		const costs: Row[] = [];
		const phases: Row[] = [];
		const graphs: Row[] = [];
		const messages: Row[] = [];
		const paths: Row[] = [];
		const threadCount = Math.max(1, threads[0] ?? 1);
		const checkSeconds = verificationSeconds();
		for (const members of participants) {
			for (const rate of dropout) {
				for (const most of tolerated) {
					for (const length of parameters) {
						for (const modulusBits of bits) {
							const setting = settingOf({
								members,
								corruptFraction: RULES.assumedCorruptFraction,
								tolerated: Math.max(most, rate),
								dropout: rate,
								length,
								modulusBits,
								random: randomBytes,
							});
							const run = await runCohort(setting, threadCount);
							const peaks = memory?.[0] === 1 ? peaksOf(await runCohort(setting, threadCount, true)) : {};
							const label = { participants: members, dropout: rate, parameters: length, bits: modulusBits };
							const cost = costOf(setting, run, checkSeconds);
							costs.push({ ...label, ...cost, ...peaks });
							for (const link of megabits) {
								const network = {
									megabits: link,
									accessMegabits: access[0] ?? link,
									roundTripMs: latency[0] ?? 0,
								};
								paths.push({ ...label, ...pathOf(run, cost, network) });
							}
							for (const [kind, traffic] of run.coordinator.traffic)
								messages.push({ ...label, kind, ...traffic });
							phases.push({ ...label, ...phasesOf(setting, run, checkSeconds) });
							if (graphs.every((row) => row.participants !== members || row.dropout !== rate))
								graphs.push(graphOf(setting, rate));
						}
					}
				}
			}
		}
		return [
			{ title: "one aggregation", rows: costs },
			{ title: "CPU milliseconds of one participant by phase and by kind of vector work", rows: phases },
			{ title: "the coordinator's traffic by kind of message", rows: messages },
			{ title: "graphs, at 40 bits of statistical security", rows: graphs },
			{ title: "critical path, with a machine for each participant", rows: paths },
		];
	},
};

function survivorsIn(setting: Setting, run: CohortRun): CohortRun["rows"] {
	const dropped = new Set(setting.dropped);
	return run.rows.filter(({ index }) => !dropped.has(index));
}

function costOf(setting: Setting, run: CohortRun, checkSeconds: number): Row {
	const rows = survivorsIn(setting, run);
	const mean = (value: (row: CohortRun["rows"][number]) => number) =>
		rows.reduce((total, row) => total + value(row), 0) / rows.length;
	const secondsOf = (row: CohortRun["rows"][number]) => Object.values(row.seconds).reduce((a, b) => a + b, 0);
	const unmasked = run.shared.reduce((total, { unmasked: count }) => total + count, 0);
	const unmaskSeconds = run.shared.reduce((total, shared) => total + shared.unmaskSeconds, 0) / unmasked;
	const shared = sharedSeconds(run, rows, checkSeconds);
	const alone = mean(secondsOf) + unmaskSeconds + Object.values(shared).reduce((a, b) => a + b, 0);
	const bytes = rows.map(({ sent, received }) => sent + received);
	const coordinator = Object.values(run.coordinator.seconds).reduce((a, b) => a + b, 0);
	const kinds = [...new Set(rows.flatMap((row) => Object.keys(row.seconds)))];
	const slowest = kinds.reduce(
		(total, kind) => total + Math.max(...rows.map(({ seconds }) => seconds[kind] ?? 0)),
		0,
	);
	// A relay checks the secrets before its receivers get them and check them again.
	const relaySeconds = setting.cohort.graph === "ring" ? (shared.opening ?? 0) : 0;
	const naiveBytes = 4 * setting.length;
	return {
		survivors: setting.peers.length - setting.dropped.length,
		wallSeconds: run.wallSeconds,
		cpuSecondsInAll: run.cpuSeconds,
		cpuSecondsPerParticipant: mean(secondsOf),
		aloneSeconds: alone,
		coordinatorCpuSeconds: coordinator,
		criticalSeconds: coordinator + slowest + (alone - mean(secondsOf)) + relaySeconds,
		bytesSent: mean(({ sent }) => sent),
		bytesPerParticipant: mean(({ sent, received }) => sent + received),
		mostBytes: Math.max(...bytes),
		naiveBytes,
		coordinatorBytesSent: run.coordinator.sent,
		coordinatorBytesReceived: run.coordinator.received,
		vectorMiB: (setting.length * setting.modulusBits) / 8 / MIB,
	};
}

interface Network {
	/** The speed of the coordinator's link. */
	readonly megabits: number;
	/** The speed of every other participant's link. */
	readonly accessMegabits: number;
	readonly roundTripMs: number;
}

function pathOf({ rows, coordinator }: CohortRun, cost: Row, network: Network): Row {
	const { megabits, accessMegabits, roundTripMs } = network;
	const cpuSeconds = Number(cost.criticalSeconds);
	const linkSeconds = (8 * (coordinator.sent + coordinator.received)) / (megabits * 1e6);
	// Different participants are the busiest in different phases, such as the relays of the sum and of the secrets.
	const phases = [...new Set(rows.flatMap(({ bytes }) => Object.keys(bytes)))];
	const busiestBytes = phases.reduce(
		(total, phase) => total + Math.max(...rows.map(({ bytes }) => bytes[phase] ?? 0)),
		0,
	);
	const accessSeconds = (8 * busiestBytes) / (accessMegabits * 1e6);
	const delays = Math.max(...rows.map((row) => row.delays));
	const delaySeconds = (delays * roundTripMs) / 2000;
	const seconds = cpuSeconds + linkSeconds + accessSeconds + delaySeconds;
	return {
		megabits,
		delays,
		cpuSeconds,
		linkSeconds,
		accessSeconds,
		delaySeconds,
		seconds,
		[`within ${REQUIRED_SECONDS} s`]: seconds <= REQUIRED_SECONDS ? "yes" : "no",
	};
}

function peaksOf({ shared, rows, coordinator }: CohortRun): Row {
	return {
		participantPeakMiB: shared.reduce((total, { peakMiB }) => total + peakMiB, 0) / rows.length,
		coordinatorPeakMiB: coordinator.peakMiB,
	};
}

/**
 * Returns, by kind, the seconds that a participant saved because another one on its thread had done the same
 * computation.
 */
function sharedSeconds(
	run: CohortRun,
	rows: CohortRun["rows"],
	checkSeconds: number,
): Record<string, number> {
	const mean = (value: (row: CohortRun["rows"][number]) => number) =>
		rows.reduce((total, row) => total + value(row), 0) / rows.length;
	const checked = run.shared.reduce((total, shared) => total + shared.verificationsComputed, 0);
	const spared: Record<string, number> = {
		signatures: checkSeconds * Math.max(0, mean((row) => row.verifications) - checked / rows.length),
	};
	const costs = run.shared.flatMap(({ computations }) => computations);
	for (const kind of new Set(costs.map((cost) => cost.kind))) {
		const of = costs.filter((cost) => cost.kind === kind);
		const sum = (value: (cost: (typeof of)[number]) => number) =>
			of.reduce((total, cost) => total + value(cost), 0);
		const computed = sum((cost) => cost.computed);
		const each =
			(sum((cost) => cost.seconds) - checkSeconds * sum((cost) => cost.signaturesChecked)) / computed;
		spared[kind] =
			Math.max(0, each) * Math.max(0, mean((row) => row.asked[kind] ?? 0) - computed / rows.length);
	}
	return spared;
}

function phasesOf(setting: Setting, run: CohortRun, checkSeconds: number): Row {
	const rows = survivorsIn(setting, run);
	const kinds = [...new Set(rows.flatMap((row) => Object.keys(row.seconds)))];
	const mean = (kind: string) =>
		(1000 * rows.reduce((total, { seconds }) => total + (seconds[kind] ?? 0), 0)) / rows.length;
	const unmask = run.shared.reduce((total, { unmaskSeconds }) => total + unmaskSeconds, 0);
	return {
		...Object.fromEntries(kinds.map((kind) => [kind, mean(kind)])),
		"work: unmask (once a thread)": (1000 * unmask) / run.shared.length,
		...Object.fromEntries(
			Object.entries(sharedSeconds(run, rows, checkSeconds)).map(([kind, seconds]) => [
				`spared: ${kind}`,
				1000 * seconds,
			]),
		),
	};
}

function graphOf({ peers, corruption, minimumSurvivors, cohort }: Setting, dropout: number): Row {
	const sizes = { participants: peers.length, dropout, corrupt: corruption, minimumSurvivors };
	if (cohort.graph === "complete")
		return {
			...sizes,
			graph: "complete",
			shareHolders: peers.length - 1,
			maskedNeighbours: peers.length - 1,
		};
	const { holders, threshold, mates, windowSurvivors } = cohort;
	return {
		...sizes,
		graph: "ring",
		shareHolders: holders,
		maskedNeighbours: mates,
		threshold,
		windowSurvivors,
	};
}
