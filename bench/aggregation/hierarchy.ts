/** Hierarchical secure aggregation for federations too large for one session, simulating every member. */
import { availableParallelism } from "node:os";
import { Worker } from "node:worker_threads";
import { signingKeyFromSeed, verification } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { assignCohorts } from "../../protocols/aggregation/hierarchy/index.ts";
import { graphSeedOf } from "../../protocols/aggregation/index.ts";
import { quorum } from "../../protocols/decision/index.ts";
import { rulesSchema } from "../../protocols/federation/charter/rules.ts";
import type { Bench, Table } from "../bench.ts";
import { HierarchyNetwork, type MemberOnNetwork } from "./hierarchyNetwork.ts";
import { type CohortReport, combinerOf, type HierarchySetting, rootSumOf } from "./hierarchySetting.ts";
import { verificationSeconds } from "./secaggCohort.ts";
import { SharedComputations } from "./secaggComputations.ts";
import { isSumOf } from "./secaggSetting.ts";

interface Options {
	readonly [name: string]: readonly number[];
	readonly participants: readonly number[];
	readonly cohort: readonly number[];
	readonly parameters: readonly number[];
	readonly dropout: readonly number[];
	readonly tolerated: readonly number[];
	readonly bits: readonly number[];
	readonly latency: readonly number[];
	readonly megabits: readonly number[];
	readonly seed: readonly number[];
	readonly threads: readonly number[];
}

const RULES = rulesSchema.parse({});
const MIB = 2 ** 20;

export const hierarchy: Bench<Options> = {
	name: "hierarchy",
	summary: "hierarchical secure aggregation with simulated latency and dropouts",
	options: {
		participants: { description: "members of the hierarchy, at most 1024", default: [1000] },
		cohort: { description: "largest cohort, 3 to 1024", default: [250] },
		parameters: { description: "coordinates of the vector", default: [1000] },
		dropout: { description: "fraction of each cohort that drops out after key exchange", default: [0.05] },
		tolerated: {
			description: "fraction of a cohort that may be missing, at least the dropout",
			default: [0.1],
		},
		bits: { description: "ring modulus, 8 to 32", default: [16] },
		latency: { description: "median one-way latency in ms, log-normal", default: [40] },
		megabits: { description: "every member's uplink in Mbit/s", default: [1000] },
		seed: { description: "seed of the latencies; keys and masks are the system's", default: [1] },
		threads: { description: "worker threads of cohorts", default: [availableParallelism()] },
	},
	libraries: ["cborg"],
	notes: [
		"Each member is simulated as a separate machine. It takes part in its cohort's aggregation and consensus, checks its path to the root and all included cohorts' certificates, and takes part in consensus on the root. Every message is encoded, decoded, signed and verified.",
		"In virtual time, a message takes its latency plus its share of the sender's uplink, and a step takes its CPU time on this machine. Cohorts are concurrent in virtual time, although they run in sequence here.",
		"Once a cohort has its sum, its sessions are dropped. Aggregation up the tree continues from the time at which each member had the sum.",
		"Identical work is done once per process: repeated signature and certificate checks, unmasking a cohort's sum, and encoding a broadcast. `aloneSeconds` adds the first two back for a member on its own machine, up to its cohort's sum. `checkAllSeconds` is its cost for all certificates in the tree.",
		"Cohorts must tolerate more than their proportional share of corrupt members, because random assignment is uneven and no cohort may fail.",
	],
	async run(options) {
		const summary: Table["rows"][number][] = [];
		const cohorts: Table["rows"][number][] = [];
		for (const members of options.participants) {
			for (const size of options.cohort) {
				for (const length of options.parameters) {
					const rate = options.dropout[0] ?? 0;
					const setting = settingOf({
						members,
						size,
						length,
						dropout: rate,
						tolerated: Math.max(options.tolerated[0] ?? 0, rate),
						modulusBits: options.bits[0] ?? 16,
						latencyMs: options.latency[0] ?? 40,
						megabitsPerSecond: options.megabits[0] ?? 1000,
						seed: options.seed[0] ?? 1,
					});
					const measured = await measure(setting, Math.max(1, options.threads[0] ?? 1));
					cohorts.push(...measured.cohorts);
					summary.push(measured.whole);
				}
			}
		}
		return [
			{ title: "cohorts", rows: cohorts },
			{ title: "the whole hierarchy", rows: summary },
		];
	},
};

function settingOf(of: {
	readonly members: number;
	readonly size: number;
	readonly length: number;
	readonly dropout: number;
	readonly tolerated: number;
	readonly modulusBits: number;
	readonly latencyMs: number;
	readonly megabitsPerSecond: number;
	readonly seed: number;
}): HierarchySetting {
	const { members, size, length, dropout, tolerated, modulusBits, latencyMs, megabitsPerSecond, seed } = of;
	const keys = Array.from({ length: members }, () => {
		const secret = randomBytes(32);
		return { secret, peer: signingKeyFromSeed(secret).peer };
	}).sort((a, b) => (a.peer < b.peer ? -1 : 1));
	const peers = keys.map(({ peer }) => peer);
	return {
		seeds: keys.map(({ secret }) => secret),
		peers,
		cohorts: assignCohorts({
			members: peers,
			corruption: Math.floor(RULES.assumedCorruptFraction * members + 1e-9),
			cohortSize: size,
			toleratedDropout: tolerated,
			seed: graphSeedOf(randomBytes(32)),
		}),
		length,
		modulusBits,
		dropout,
		speed: { latencyMs, megabitsPerSecond },
		seed,
	};
}

async function measure(setting: HierarchySetting, threads: number) {
	const wallStart = performance.now();
	const cpuStart = process.cpuUsage();
	const checkSeconds = verificationSeconds();
	const reports = await runCohorts(setting, threads, checkSeconds);
	const cohortsWall = (performance.now() - wallStart) / 1000;
	const tree = climb(setting, reports);
	const { user, system } = process.cpuUsage(cpuStart);
	const signatures = setting.cohorts.reduce((total, { electorate }) => total + quorum(electorate), 0);
	const mean = (value: (report: CohortReport) => number) =>
		reports.reduce((total, report) => total + value(report), 0) / reports.length;
	return {
		cohorts: reports.map(rowOf(setting)),
		whole: {
			participants: setting.peers.length,
			cohorts: setting.cohorts.length,
			parameters: setting.length,
			dropped: setting.peers.length - reports.reduce((total, { summedMs }) => total + summedMs.length, 0),
			...tree.figures,
			wallSeconds: (performance.now() - wallStart) / 1000,
			cohortsWallSeconds: cohortsWall,
			cpuSeconds: (user + system) / 1e6,
			cpuSecondsPerParticipant: (user + system) / 1e6 / setting.peers.length,
			aloneSeconds: mean(({ aloneSeconds }) => aloneSeconds),
			checkAllSeconds: 1.5 * signatures * checkSeconds,
			bytesPerParticipant: mean(({ bytes }) => bytes) + tree.bytesPerMember,
			peakRssMiB: process.resourceUsage().maxRSS / 1024,
		},
	};
}

/** Runs the cohorts. Each thread processes one cohort at a time. */
async function runCohorts(
	setting: HierarchySetting,
	threads: number,
	checkSeconds: number,
): Promise<CohortReport[]> {
	const reports: CohortReport[] = [];
	const waiting = setting.cohorts.map(({ index }) => index);
	const url = new URL("./hierarchyCohorts.ts", import.meta.url);
	await Promise.all(
		Array.from({ length: Math.min(threads, waiting.length) }, async () => {
			const worker = new Worker(url, { workerData: { setting, checkSeconds } });
			try {
				for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
					reports.push(await runCohort(worker, next));
			} finally {
				await worker.terminate();
			}
		}),
	);
	return reports.sort((a, b) => a.cohort - b.cohort);
}

function runCohort(worker: Worker, cohort: number): Promise<CohortReport> {
	return new Promise((resolve, reject) => {
		worker.once("error", reject);
		worker.once("message", (report: CohortReport) => {
			worker.off("error", reject);
			resolve(report);
		});
		worker.postMessage(cohort);
	});
}

/** Runs all members from their cohort's sum to the root. @throws Error if a member gets no root, or a wrong one */
function climb(setting: HierarchySetting, reports: readonly CohortReport[]) {
	const indexOf = new Map(setting.peers.map((peer, index) => [peer, index]));
	const combiner = combinerOf(setting);
	const electorate = {
		members: setting.peers,
		corruption: Math.floor(RULES.assumedCorruptFraction * setting.peers.length + 1e-9),
	};
	const survivors = reports.flatMap(({ summedMs }) => summedMs.map(([peer]) => peer));
	const indices = survivors.map((peer) => indexOf.get(peer) as number);
	const computations = new SharedComputations();
	const releasedMs: number[] = [];
	let wrong: string | undefined;
	let peakBytes = 0;
	const network = new HierarchyNetwork({
		seed: setting.seed,
		speed: setting.speed,
		react: (member, output) => {
			if (output.kind !== "released") return;
			releasedMs.push(member.readyMs);
			const exact = output.survivors.length === survivors.length && isSumOf(indices, output.sum, setting);
			if (!exact) wrong ??= `${member.peer} (${output.survivors.length} survivors)`;
		},
	});
	for (const { sum, summedMs } of reports)
		for (const [peer, atMs] of summedMs) {
			const root = rootSumOf(setting, indexOf.get(peer) as number, electorate, computations);
			network.add(peer, root, atMs);
			const member = network.members.get(peer) as MemberOnNetwork;
			network.at(atMs, () => network.step(member, () => root.provideSum(sum, network.nowMs)));
		}
	const started = performance.now();
	const [asked, computed] = [verification.asked, verification.computed];
	let events = 0;
	network.run(() => {
		if (++events % 4096 === 0) peakBytes = Math.max(peakBytes, process.memoryUsage.rss());
		return releasedMs.length === survivors.length;
	});
	if (wrong !== undefined) throw new Error(`${wrong} released a wrong sum`);
	if (releasedMs.length !== survivors.length)
		throw new Error(`${releasedMs.length} of ${survivors.length} released the root`);
	const own = network.members.get(combiner) as MemberOnNetwork;
	const all = [...network.members.values()];
	const faults =
		all.reduce((total, one) => total + one.faults, 0) + reports.reduce((t, one) => t + one.faults, 0);
	const bytes = all.reduce((total, one) => total + one.sentBytes + one.receivedBytes, 0);
	return {
		bytesPerMember: bytes / all.length,
		figures: {
			releasedTheRoot: releasedMs.length,
			wrongSums: 0,
			faults,
			virtualSeconds: Math.max(...releasedMs) / 1000,
			slowestCohortVirtualSeconds: Math.max(...reports.map(({ virtualMs }) => virtualMs)) / 1000,
			treeWallSeconds: (performance.now() - started) / 1000,
			treeCpuSecondsPerParticipant: all.reduce((total, one) => total + one.cpuSeconds, 0) / all.length,
			combinerCpuSeconds: own.cpuSeconds,
			combinerMegabytes: (own.sentBytes + own.receivedBytes) / 1e6,
			certificateChecksAsked: verification.asked - asked,
			certificateChecksComputed: verification.computed - computed,
			treePeakRssMiB: peakBytes / MIB,
		},
	};
}

function rowOf({ cohorts }: HierarchySetting) {
	return (report: CohortReport): Table["rows"][number] => {
		const { electorate, parameters } = cohorts[report.cohort] as (typeof cohorts)[number];
		return {
			cohort: report.cohort,
			members: report.members,
			corrupt: electorate.corruption,
			shareHolders: parameters.graph === "ring" ? parameters.holders : report.members - 1,
			survivors: report.summedMs.length,
			virtualSeconds: report.virtualMs / 1000,
			wallSeconds: report.wallSeconds,
			cpuSecondsPerParticipant: report.cpuSeconds,
			aloneSeconds: report.aloneSeconds,
			bytesPerParticipant: report.bytes,
			coordinatorCpuSeconds: report.coordinatorCpuSeconds,
			coordinatorMegabytes: report.coordinatorBytes / 1e6,
			threadPeakMiB: report.coordinatorPeakMiB,
		};
	};
}
