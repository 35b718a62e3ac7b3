/** All members accept a job and decide its start. */
import { decodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import {
	type AgreementMessage,
	decodeAgreementMessage,
	encodeAgreementMessage,
	JobAgreement,
	type JobProposal,
	type JobStart,
	jobIdOf,
	signProposal,
	startHash,
} from "../../protocols/agreement/index.ts";
import { commitmentTo, signResponse, signReveal } from "../../protocols/agreement/messages.ts";
import { leadersOf, startSlot } from "../../protocols/agreement/validity.ts";
import { type DecisionMessage, MAX_ELECTORATE, signStatement } from "../../protocols/decision/index.ts";
import { encodeMembers } from "../../protocols/memberSet.ts";
import {
	GENERATED_AT,
	generatedCertificate,
	generatedKeys,
	seededBytesForTests,
} from "../../testnet/simulate/generatedFederation.ts";
import { electorateOfKeys, type Input, RULES, type Scenario } from "./scenario.ts";

const SPEC_BYTES = 2000;
const REASON = "approved by policy";

function proposalBy([submitter]: readonly SigningKey[]): JobProposal {
	return signProposal(submitter as SigningKey, {
		federationId: "be".repeat(32),
		charterHash: new Uint8Array(32),
		spec: new Uint8Array(SPEC_BYTES),
		createdAt: GENERATED_AT,
		nonce: new Uint8Array(16),
	});
}

export function agreeing(size: number): Scenario<AgreementMessage, never, never> {
	const keys = generatedKeys(size);
	const proposal = proposalBy(keys);
	const electorate = electorateOfKeys(keys);
	return {
		keys,
		encode: encodeAgreementMessage,
		decode: size > MAX_ELECTORATE ? decodeBeyondLimit : decodeAgreementMessage,
		member(index) {
			const self = keys[index] as SigningKey;
			const agreement = new JobAgreement({
				self,
				proposal,
				electorate,
				minimumCohort: RULES.minimumCohort,
				isLarge: true,
				gatherMs: 5000,
				leaderTimeoutMs: 3000,
				random: seededBytesForTests(self.peer),
				writeAheads: [],
			});
			return {
				machine: Object.assign(agreement, { completed: () => ({}) }),
				begin: (nowMs) => [agreement.start(nowMs), agreement.respond(true, REASON, nowMs)],
				isDone: () => agreement.started?.start.participants.length === size,
			};
		},
	};
}

/** Lets through the leader's outline, which the wire's schema refuses above the limit. */
function decodeBeyondLimit(encoded: Uint8Array): AgreementMessage {
	try {
		return decodeAgreementMessage(encoded);
	} catch {
		return decodeCanonical(encoded) as unknown as AgreementMessage;
	}
}

/** Returns what the leader and one other member would receive from honest peers, without running those peers. */
export function generatedAgreement(
	size: number,
): Record<"typical" | "busiest", { index: number; inputs: Input[] }> {
	const keys = generatedKeys(size);
	const proposal = proposalBy(keys);
	const electorate = electorateOfKeys(keys);
	const { members } = electorate;
	const start = startOfAll(proposal, keys);
	const slot = startSlot(proposal, 0);
	const vote = { kind: "vote", iteration: 0, value: startHash(start) } as const;
	const statements = [vote, { ...vote, kind: "final" } as const];
	const leader = members.indexOf(leadersOf(proposal, members)[0] as string);
	const from = (sender: number, message: AgreementMessage) => ({
		nowMs: 0,
		from: members[sender] as string,
		encoded: encodeAgreementMessage(message),
	});
	const answers = [
		...members.map((_, i) => from(i, { kind: "proposal", proposal, generation: 0 })),
		...start.participants.map(({ response }, i) => from(i, { kind: "response", response })),
		...start.participants.map(({ reveal }, i) => from(i, { kind: "reveal", reveal })),
	];
	const ballots = statements.flatMap((statement) =>
		keys.map((key, i) => from(i, decisionWith({ statements: [signStatement(key, slot, statement)] }))),
	);
	const proposed = decisionWith({ statements: [signStatement(keys[leader] as SigningKey, slot, vote)] });
	const fromLeader = [
		{ ...proposed, outline: { participants: encodeMembers(members, members) } },
		...statements.map((statement) =>
			decisionWith({ certificates: [generatedCertificate(electorate, keys, slot, statement)] }),
		),
	].map((message) => from(leader, message));
	const to = (index: number, last: typeof answers) => ({
		index,
		inputs: [...answers, ...last].filter((input) => input.from !== members[index]),
	});
	return { typical: to((leader + 1) % size, fromLeader), busiest: to(leader, ballots) };
}

function startOfAll(proposal: JobProposal, keys: readonly SigningKey[]): JobStart {
	const jobId = jobIdOf(proposal);
	const participants = keys.map((key) => {
		const nonce = seededBytesForTests(key.peer)(32);
		const commitment = commitmentTo(jobId, key.peer, nonce);
		return {
			response: signResponse(proposal, key, { jobId, accept: true, commitment, reason: REASON }),
			reveal: signReveal(proposal, key, { jobId, nonce }),
		};
	});
	return { jobId, charterHash: proposal.charterHash, participants };
}

function decisionWith(content: Partial<DecisionMessage>) {
	const message = { iteration: 0, asks: false, statements: [], certificates: [], ...content };
	return { kind: "decision", generation: 0, message } as const;
}
