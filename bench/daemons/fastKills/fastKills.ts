/** Kills nodes during fast rounds, and checks that each round has one result, no mask repeats and no charge is lost. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { resultHash } from "#protocols/training/index.ts";
import type { Daemon } from "#testnet/daemon.ts";
import { seededRandomForTests } from "#testnet/simulate/seededRandom.ts";
import type { Bench, Table } from "../../bench.ts";
import { withDaemons } from "../builtDaemons.ts";
import { DATA, startFleet } from "../fleetOfJobs.ts";
import { signedStatementsOf } from "../statementsInJournal.ts";
import { type EndedJob, runCampaign } from "./campaign.ts";
import { bundlesOf, FAST_STEPS, JournalEvidence } from "./evidence.ts";

type Options = Readonly<
	Record<"nodes" | "rounds" | "kills" | "width" | "seed" | "minutes", readonly number[]>
>;

export const fastKills: Bench<Options> = {
	name: "fast-kills",
	summary: "results, masks and charges when nodes are killed during fast rounds",
	options: {
		nodes: { description: "daemons, 3 to 20", default: [4] },
		rounds: { description: "rounds of each job; a completed one is followed by another", default: [200] },
		kills: { description: "times that one node is killed and started again", default: [100] },
		width: {
			description: "trains a perceptron with two layers of this width; from 1000 on, its sums are pipelined",
			default: [0],
		},
		seed: { description: "seed for which node is killed, and when", default: [1] },
		minutes: { description: "timeout in minutes", default: [90] },
	},
	libraries: ["libp2p", "onnxruntime-node", "level"],
	notes: [
		"Real daemons train with differential privacy over libp2p on this machine. A random node gets SIGKILL at a random moment of a fast round, and is started again. SIGKILL does not lose writes that the operating system has buffered.",
		"The victim's journal shows the last durable step before each kill. `other` means that it was between two sessions, or in a full one.",
		"Masks: every bundle that a node signs is logged. Its session id, seed commitment and edge tags must be unique at that node, and the node must begin at most one fast session in a round.",
		"Charges: each contributor to a sum must have an unrefunded charge for that round and attempt, written before its vote. The running node must report as many charges as its whole journal holds.",
		"A violation sets the exit code to 1.",
	],
	async run({ nodes, rounds, kills, width: [width = 0], seed, minutes }) {
		const { NODE_OPTIONS = "" } = process.env;
		process.env.NODE_OPTIONS = `${NODE_OPTIONS} --import ${new URL("bundleTap.ts", import.meta.url).href}`;
		try {
			return await withDaemons("fast-kills", DATA, nodes[0] ?? 4, async (daemons, stopping) => {
				const signal = AbortSignal.any([stopping, AbortSignal.timeout((minutes[0] ?? 30) * 60_000)]);
				const setting = { rounds: rounds[0] ?? 200, running: 1, width, heavy: width > 0 ? Infinity : 0 };
				await startFleet(daemons, setting, signal);
				const random = seededRandomForTests(seed[0] ?? 1);
				const jobs = await runCampaign(daemons, setting, kills[0] ?? 100, random, signal);
				return tablesOf(jobs, await Promise.all(daemons.map(stopAndExamine)));
			});
		} finally {
			process.env.NODE_OPTIONS = NODE_OPTIONS;
		}
	},
};

async function stopAndExamine(daemon: Daemon) {
	const { organization, peer } = daemon;
	const { rows } = await daemon.client.call("budget.report", {});
	await daemon.stop();
	return {
		peer,
		reportedCharges: countOver(rows, ({ released, held }) => released + held),
		journal: await JournalEvidence.of(organization),
		statements: await signedStatementsOf(organization),
		bundles: await bundlesOf(organization),
	};
}

type Examined = Awaited<ReturnType<typeof stopAndExamine>>;

function tablesOf(jobs: readonly EndedJob[], nodes: readonly Examined[]): Table[] {
	const all = nodes.flatMap(({ journal }) => journal.results);
	const rounds = [...Map.groupBy(all, ({ jobId, round }) => `${jobId}/${round}`).values()];
	const results = rounds.flatMap((versions) => versions.slice(0, 1));
	const jobIds = [...new Set(results.map(({ jobId }) => jobId))];
	const inputs = nodes.flatMap(({ peer, journal }) =>
		results
			.filter(({ survivors, lost = [] }) => [...survivors, ...lost].includes(peer))
			.map(({ jobId, round, attempt }) => journal.isCharged(jobId, round, attempt)),
	);
	const chargesIn = ({ ledger }: JournalEvidence) =>
		jobIds.flatMap((job) => ledger.history(job)).filter(({ state }) => state !== "refunded").length;
	const steps = nodes.flatMap(({ journal }) => journal.killedAt);
	const begun = countOver(nodes, ({ journal }) => journal.fastRounds.length);
	const checks: [check: string, checked: number, violations: number][] = [
		[
			"jobs complete with one model",
			jobs.length,
			countOver(jobs, (job) => !job.isCompleted || job.models > 1),
		],
		[
			"rounds have one result",
			rounds.length,
			countOver(rounds, (versions) => new Set(versions.map((one) => toHex(resultHash(one)))).size > 1),
		],
		[
			"statements are consistent",
			countOver(nodes, ({ statements }) => statements.count),
			countOver(nodes, ({ statements }) => statements.contradictions.length),
		],
		[
			"bundles repeat no mask",
			countOver(nodes, ({ bundles }) => bundles.count),
			countOver(nodes, ({ bundles }) => bundles.repeats),
		],
		[
			"fast sessions begin once",
			begun,
			begun - countOver(nodes, ({ journal }) => new Set(journal.fastRounds).size),
		],
		["fast votes follow a charge", begun, countOver(nodes, ({ journal }) => journal.unpaidVotes)],
		["summed inputs stay charged", inputs.length, countOver(inputs, (isCharged) => !isCharged)],
		[
			"nodes report their journals' charges",
			countOver(nodes, ({ journal }) => chargesIn(journal)),
			countOver(nodes, ({ journal, reportedCharges }) => Math.abs(chargesIn(journal) - reportedCharges)),
		],
	];
	if (checks.some(([, , violations]) => violations > 0)) process.exitCode = 1;
	const kills = {
		nodes: nodes.length,
		"pipelined jobs": countOver(jobs, ({ isPipelined }) => isPipelined),
		"void rounds": countOver(results, ({ outcome }) => outcome === "void"),
		kills: steps.length,
		"in a fast session": countOver(steps, (step) => step !== "other"),
		...Object.fromEntries(
			[...FAST_STEPS, "other"].map((step) => [step, countOver(steps, (one) => one === step)]),
		),
	};
	return [
		{ title: "Kills, by the victim's last durable step", rows: [kills] },
		{ title: "Checks", rows: checks.map(([check, checked, violations]) => ({ check, checked, violations })) },
	];
}

function countOver<T>(list: readonly T[], count: (one: T) => number | boolean): number {
	return list.reduce((sum, one) => sum + Number(count(one)), 0);
}
