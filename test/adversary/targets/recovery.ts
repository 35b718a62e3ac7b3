/** A successor asks two members for the jobs of its former identity, and one of them cheats. */
import { z } from "zod";
import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { hasCode } from "#crypto/error.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { type JobProposal, signProposal } from "#protocols/agreement/messages.ts";
import type { Machine } from "#protocols/contract.ts";
import { pageOf, verifiedJobs } from "#protocols/recovery/evidence.ts";
import { answerSchema, questionSchema } from "#protocols/recovery/messages.ts";
import { decodeMessageOf } from "#protocols/wire.ts";
import { MachineSimulation } from "#testnet/simulate/machines.ts";
import { keysForTests } from "../../protocols/aggregation/cohortSimulation.ts";
import { federationId, signedJob } from "../../protocols/recovery/signedJobs.ts";
import type { Run, Target } from "../harness/target.ts";

const schema = z.discriminatedUnion("kind", [
	z.strictObject({ kind: z.literal("question"), question: questionSchema }),
	z.strictObject({ kind: z.literal("answer"), answer: answerSchema }),
]);
type Message = z.infer<typeof schema>;
/** Outputs the id of each job that it would charge. */
type Member = Machine<Message, never, never, string>;

const KEYS = keysForTests(4);
const [SUCCESSOR, FIRST, SECOND, FORMER] = KEYS as [SigningKey, SigningKey, SigningKey, SigningKey];
const SEAT = { federationId, formers: [FORMER.peer] };
const DEADLINE_MS = 30_000;

const ACCEPTED = [1, 2].map((content) => signedJob(FIRST, FORMER, Uint8Array.of(content)));
const REPORT = new Map(
	ACCEPTED.map(({ jobId, ...job }) => [jobId, job] as const).sort(([a], [b]) => (a < b ? -1 : 1)),
);
const IDLE = { start: () => ({}), expired: () => ({}), completed: () => ({}) };

const reporter: Member = {
	...IDLE,
	receive(to, message) {
		if (message.kind !== "question") return {};
		const answer = pageOf(REPORT, { unreadableRecords: 0 }, message.question.after);
		return { send: [{ to, message: { kind: "answer", answer } }] };
	},
};

/** Drives the asking side as node/recovery/memberReports.ts does. */
const successor: Member = {
	...IDLE,
	start: () => ({
		send: [FIRST, SECOND].map(({ peer }) => ({ to: peer, message: { kind: "question", question: {} } })),
	}),
	receive(_, message) {
		if (message.kind !== "answer" || message.answer.kind !== "page") return {};
		try {
			return {
				output: [...verifiedJobs(message.answer, SEAT)].flatMap(([id, job]) => (job.acceptance ? id : [])),
			};
		} catch (error) {
			if (hasCode(error, "recovery.false_report")) return {};
			throw error;
		}
	},
};

function start(): Run<Message> {
	const simulation = new MachineSimulation<Message, never, never, string>({
		seed: 1,
		encode: (message) => encodeCanonical(message as never),
		decode: (bytes) => decodeMessageOf("recovery", schema, bytes, 2 ** 20),
		runTask: (task) => task,
	});
	for (const { peer } of [FIRST, SECOND]) simulation.add(peer, reporter);
	simulation.add(SUCCESSOR.peer, successor);

	const charged = () => [...new Set(simulation.outputs(SUCCESSOR.peer))].sort();
	return {
		simulation,
		members: [SUCCESSOR, FIRST, SECOND].map(({ peer }) => peer),
		keys: KEYS,
		signers: [({ submitter: _, ...content }: JobProposal, key) => signProposal(key, content).signature],
		run: () => simulation.run({ untilMs: 3 * DEADLINE_MS }),
		outcome: (index) => ({ state: "done", results: index === 0 ? { "charged jobs": charged() } : {} }),
		isTrue: (_, ids: string[]) => String(ids) === String([...REPORT.keys()]),
	};
}

export const target: Target<Message> = {
	machines: ["recovery/evidence.ts"],
	schemas: [schema],
	unsent: {
		question: "Only the successor asks, and it is honest here.",
		reading: "It has no fields, and only makes the successor ask again.",
	},
	unsigned: { "answer.answer.jobs[].acceptance.signature": "The former identity signed it." },
	deadlineMs: DEADLINE_MS,
	sampledRuns: 60,
	scenarios: [{ name: "two-reporters", coalitions: [[1]], guarantees: "result", start }],
};
