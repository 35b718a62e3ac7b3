/**
 * Whole jobs with one cheater among two, three and four members, who may stop the job. It deviates at every message, so
 * sums are lost and repeated. The aggregation and fastRounds targets change the fields inside a session's messages.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { sha256 } from "#crypto/primitives/hash.ts";
import { decodeFastMessage } from "#protocols/aggregation/fast/messages.ts";
import { decodeMessage } from "#protocols/aggregation/index.ts";
import { type TrainingMessage, trainingMessageSchema } from "#protocols/training/messages.ts";
import type { Run, Scenario, Target } from "../harness/target.ts";
import { DISCLOSURE, openedBy } from "./aggregation/run.ts";
import { networkView } from "./shared/networkView.ts";
import { rolesAmong, runOf, type Setting, SIZES, SUSPICIONS, smallJob } from "./training/run.ts";

/** Replaces the body of a session's message, if there is one. The sweep sees its kind and hash in its place. */
function withBody(
	message: TrainingMessage,
	change: (body: never, isFast: boolean) => unknown,
): TrainingMessage {
	if (message.kind !== "sum" || !("body" in message.message)) return message;
	const inner = message.message;
	return {
		...message,
		message: { ...inner, body: change(inner.body as never, inner.kind === "fast") as never },
	};
}

function start(setting: Setting, cheaters: readonly number[]): Run<TrainingMessage> {
	const run = runOf(setting, cheaters);
	const bodies = new Map<string, Uint8Array>();
	const hide = (message: TrainingMessage) =>
		withBody(message, (body, isFast) => {
			const name = `${isFast ? `fast-${decodeFastMessage(body).kind}` : decodeMessage(body).kind} ${toHex(sha256(body))}`;
			bodies.set(name, body);
			return name;
		});
	const restore = (message: TrainingMessage) => withBody(message, (name) => bodies.get(name));
	const honest = run.members.filter((_, index) => !cheaters.includes(index));
	return {
		...run,
		simulation: networkView(run.simulation, hide, restore),
		opened: (traffic) =>
			traffic.flatMap((envelope) => {
				const outer = restore(envelope.message);
				if (outer.kind !== "sum" || outer.message.kind !== "session" || !honest.includes(envelope.from))
					return [];
				const message = { ...decodeMessage(outer.message.body), iteration: outer.message.iteration };
				return openedBy({ ...envelope, message }, honest).map((opening) => ({
					...opening,
					of: `${opening.of ?? "the job"} in round ${outer.round}`,
				}));
			}),
	};
}

function scenario(name: string, members: number, setting: Setting): Scenario<TrainingMessage> {
	const [leader, follower] = rolesAmong(members);
	return {
		name,
		coalitions: [[leader], [follower]],
		guarantees: "safety",
		start: (cheaters) => start(setting, cheaters),
	};
}

/** An honest member's connections are replaced while its input and its seed are in transit. */
const reconnect: Setting["script"] = ({ job, cheaters }) => {
	const from = cheaters.includes(0) ? 1 : 0;
	for (const kind of ["input", "reveal", "fast input", "fast seeds"])
		job.onSend(kind, () => job.reconnect(from), { from });
};

const UNMASKING = /^(collect|opening|shareRe|reveal)/;
/** The simulation gives a sum up after ten seconds. */
const AFTER_VOID_MS = 12_000;

/** Only the collector unmasks round 0 in time. The others void it, and still train from that result when it is replaced. */
const REPLACED: Setting = {
	job: smallJob(4, {
		fast: false,
		rounds: 2,
		taskMs: (_, task) => (task.kind === "contribute" && task.round === 1 ? 20_000 : undefined),
	}),
	script({ job }) {
		const collector = job.peer(job.coordinator);
		job.simulation.intercept(({ from, to, message }, nowMs) => {
			const kind = job.kind(message);
			const isCollecting = to === collector || (from === collector && kind === "collect");
			return nowMs < AFTER_VOID_MS && UNMASKING.test(kind) && !isCollecting ? [] : undefined;
		});
	},
};

const IN_CATCH_UP = "The catchUp target sends it.";
const IN_PARTS = "Only for a large state. The stateTransfer target sends it.";

export const target: Target<TrainingMessage> = {
	machines: ["training/job.ts"],
	schemas: [trainingMessageSchema],
	unsent: {
		result: "Only if results differ. It affects no decision, and resultComparison.test.ts sends false ones.",
		working: "Only in a slow round. The training target sends it.",
		...{ certified: IN_CATCH_UP, state_request: IN_CATCH_UP, state: IN_CATCH_UP },
		...{ state_offer: IN_PARTS, state_part_request: IN_PARTS, state_part: IN_PARTS },
	},
	stepOf: (outer) =>
		outer.kind === "sum" && "body" in outer.message ? String(outer.message.body).split(" ")[0] : undefined,
	disclosure: DISCLOSURE,
	suspicions: SUSPICIONS,
	anyOrder: true,
	deadlineMs: 3000,
	sampledRuns: 24,
	scenarios: [
		...Object.entries(SIZES).map(([size, members]) =>
			scenario(`${size}-full`, members, { job: smallJob(members, { fast: false, rounds: 2 }) }),
		),
		// Round 0 is a full one.
		scenario("three-fast", 3, { job: smallJob(3) }),
		scenario("four-fast", 4, { job: smallJob(4) }),
		scenario("three-reconnecting", 3, { job: smallJob(3, { rounds: 2 }), script: reconnect }),
		scenario("four-replaced", 4, REPLACED),
	],
};
