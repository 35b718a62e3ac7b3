/** Recovery inside a running job of two to four members. The cheater deviates only in the messages of recovery. */
import { sha256 } from "#crypto/primitives/hash.ts";
import { type RoundResult, resultHash } from "#protocols/training/index.ts";
import { MAX_ROUND, type TrainingMessage, trainingMessageSchema } from "#protocols/training/messages.ts";
import type { Run, Scenario, Target } from "../harness/target.ts";
import { networkView } from "./shared/networkView.ts";
import { rolesAmong, runOf, type Scene, type Setting, SIZES, SUSPICIONS, smallJob } from "./training/run.ts";

const ROUNDS = 3;
const CHOSEN = new Uint8Array(80).fill(7);
/** Above the simulator's latency, so that a status arrives before the state that it names. */
const CLAIM_AHEAD_MS = 45;
const UNMASKING = /^(opening|reveal|shareReply|done|fast seeds)$/;

const statusNaming = (content: RoundResult, round = MAX_ROUND) =>
	({ kind: "status", round, from: resultHash(content), asks: false }) as const;

function start(setting: Setting, cheaters: readonly number[]): Run<TrainingMessage> {
	const run = runOf(setting, cheaters);
	const simulation = networkView<TrainingMessage, TrainingMessage>(
		run.simulation,
		(message) => (message.kind === "sum" ? undefined : message),
		(message) => message,
	);
	return {
		...run,
		// With f = 0, honest members that were given different models suspect each other.
		simulation: setting.job.corruption === 0 ? Object.assign(simulation, { faults: () => [] }) : simulation,
		// A state that nobody names is ignored unread, so the cheater also names the result that it changed.
		amend(changed) {
			const { from, to, message } = changed;
			if (message.kind === "state") simulation.inject({ from, to, message: statusNaming(message.content) });
			return changed;
		},
	};
}

type Script = (scene: Scene, victim: number) => void;

/** The victim cannot unmask the first two sums, and misses the decision that certifies the last. */
const behind: Script = ({ job }, victim) =>
	job.simulation.intercept(({ to, message }) => {
		if (to !== job.peer(victim) || message.kind !== "sum") return undefined;
		const kind = job.kind(message);
		const isLost =
			message.round === ROUNDS ? /^(final|decided)$/.test(kind) : message.round < 2 && UNMASKING.test(kind);
		return isLost ? [] : undefined;
	});

/** The victim goes down after its last message of a round, and returns with or without its states. */
function restarted(losesStates: boolean): Script {
	return ({ job, ledger }, victim) => {
		const { simulation } = job;
		const restart = () => {
			job.crash(victim);
			if (losesStates) job.loseBlobs(victim);
			simulation.at(simulation.nowMs + 2000, () => {
				if (losesStates) ledger.forgetHead(victim);
				job.restart(victim);
			});
		};
		// One voice is not believed, so a pair can fetch only a certified result.
		const round = losesStates && job.peers.length === 2 ? ROUNDS : 1;
		job.onSend(job.peers.length === 2 ? "final" : "fast seeds", restart, { from: victim, round });
	};
}

/** After each sum, the cheater names a result of its own far ahead, and then one from before that sum. */
const claims: Script = ({ job, cheaters, onUnmasked }, victim) => {
	const { simulation } = job;
	const cheater = job.peer(cheaters[0] as number);
	const zeros = new Uint8Array(32);
	let count = 0;
	const send = (message: TrainingMessage, blob?: Uint8Array) => {
		const others = job.peers.filter((to) => to !== cheater);
		simulation.perform(cheater, { send: others.map((to) => ({ to, message, blob })) });
		// With f = 0, the cheater's own machine follows too.
		if (job.options[0]?.electorate.corruption === 0)
			simulation.inject({ from: job.peer(victim), to: cheater, message, blob });
	};
	const claim = (round: number, afterMs: number) => {
		const content: RoundResult = {
			...{ jobId: "job", round, outcome: "released", attempt: 99, survivors: [...job.peers] },
			...{ stateHash: sha256(CHOSEN), beacon: zeros, metrics: { count: count++ }, previous: zeros },
		};
		simulation.at(simulation.nowMs + afterMs, () => send(statusNaming(content)));
		simulation.at(simulation.nowMs + afterMs + CLAIM_AHEAD_MS, () => {
			send({ kind: "state", content }, CHOSEN);
			send(statusNaming(content, 0));
		});
	};
	onUnmasked((round) => {
		if (count >= 24) return;
		claim(round + 2, 0);
		claim(Math.max(0, round - 1), 400);
	});
};

/**
 * The victim is the last in line to coordinate. The cheater is another member, or is the one that must catch up.
 * @param isVictimHonest whether to leave out the latter
 */
function scenario(
	name: string,
	job: Setting["job"],
	script: Script,
	isVictimHonest = false,
): Scenario<TrainingMessage> {
	const roles = rolesAmong(job.members as number);
	const victim = roles.at(-1) as number;
	const cheaters = new Set([...roles.slice(0, 2), victim]);
	if (isVictimHonest) cheaters.delete(victim);
	return {
		name,
		coalitions: [...cheaters].map((cheater) => [cheater]),
		guarantees: "safety",
		start: (cheaters) => start({ job, script: (scene) => script(scene, victim) }, cheaters),
	};
}

const sumsOfTwo = (rounds: number) => smallJob(3, { corruption: 0, minimumSurvivors: 2, rounds });
const IN_PARTS = "Only for a large state. The stateTransfer target sends it.";

export const target: Target<TrainingMessage> = {
	machines: ["training/recovery/recovery.ts"],
	schemas: [trainingMessageSchema],
	unsent: {
		result: "Only if results differ. It affects no decision, and resultComparison.test.ts sends false ones.",
		working: "Only in a slow round. The training target sends it.",
		sum: "The smallJobs target sends it.",
		...{ state_offer: IN_PARTS, state_part_request: IN_PARTS, state_part: IN_PARTS },
	},
	suspicions: SUSPICIONS,
	anyOrder: true,
	deadlineMs: 3000,
	sampledRuns: 30,
	scenarios: [
		...Object.entries(SIZES).flatMap(([size, members]) => {
			const job = smallJob(members, { rounds: ROUNDS });
			return [
				scenario(`${size}-behind`, job, behind),
				scenario(`${size}-restart`, job, restarted(false), true),
				scenario(`${size}-lost-state`, job, restarted(true)),
				scenario(`${size}-claims`, job, claims, true),
			];
		}),
		scenario("three-trusting-behind", sumsOfTwo(ROUNDS), behind, true),
		scenario("three-trusting-claims", sumsOfTwo(8), claims, true),
	],
};
