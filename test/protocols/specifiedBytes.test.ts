/** The formulas of docs/reference/protocol, written out again. Members that share one mistake would still agree. */
import { hkdfSync } from "node:crypto";
import { describe, expect, test } from "vitest";
import { encodeCanonical as cbor, toHex } from "../../crypto/encoding/cbor.ts";
import { hashFields as H } from "../../crypto/primitives/hash.ts";
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import { agree, generateAgreementKey } from "../../crypto/primitives/keyAgreement.ts";
import { rosterRootOf } from "../../protocols/aggregation/cohort/cohort.ts";
import { preliminarySessionId } from "../../protocols/aggregation/configuration/sessionParameters.ts";
import { type FastConfig, FastContext } from "../../protocols/aggregation/fast/context.ts";
import { deal } from "../../protocols/aggregation/fast/dealing.ts";
import { PairKeys } from "../../protocols/aggregation/fast/pairKeys.ts";
import { valueHash } from "../../protocols/aggregation/sum/sumValue.ts";
import type { Complaint } from "../../protocols/aggregation/wire/messages.ts";
import * as derived from "../../protocols/aggregation/wire/sessionId.ts";
import { signStatement as signInSession } from "../../protocols/aggregation/wire/statements.ts";
import {
	jobIdOf,
	signAbort,
	signProposal,
	signResponse,
	signReveal,
} from "../../protocols/agreement/messages.ts";
import { signStatement } from "../../protocols/decision/index.ts";
import { signChangeRequest, signVerdict } from "../../protocols/federation/charter/changeRequest.ts";
import { stepSlot } from "../../protocols/training/certified.ts";
import { PROTOCOL_VERSION } from "../../protocols/version.ts";
import { keysForTests } from "./aggregation/cohortSimulation.ts";

const D = "althing/aggregation/4";
const filled = (byte: number) => new Uint8Array(32).fill(byte);
const kdf = (secret: Uint8Array, salt: Uint8Array, info: string, length = 32) =>
	new Uint8Array(hkdfSync("sha256", secret, salt, info, length));

const keys = keysForTests(4);
const members = keys.map(({ peer }) => peer);
const [self, { peer: high }] = keys as [SigningKey, SigningKey];
const low = self.peer;
const [sid, hash, secret] = [filled(1), filled(2), filled(3)];
const job = { federationId: "federation", jobId: "job" };

describe("the signed bytes of", () => {
	const signed = (...array: unknown[]) => self.sign(cbor(array as never));

	// Spec: SIG-2
	test("consensus", () => {
		const slot = stepSlot(job, 7);
		const start = ["althing/decision/1", "federation", "step", "job/7"];
		const vote = signStatement(self, slot, { kind: "vote", iteration: 2, value: hash });
		const skip = signStatement(self, slot, { kind: "skip", iteration: 2 });

		expect(vote.signature).toEqual(signed(...start, "vote", 2, hash));
		expect(skip.signature).toEqual(signed(...start, "skip", 2, null));
	});

	// Spec: SIG-3, SIG-5
	test.each([
		["althing/change/1", signChangeRequest(self, "federation", "now", { kind: "leave", joinedVersion: 1 })],
		["althing/verdict/1", signVerdict(self, "federation", "request", true)],
		[D, signInSession<Complaint>(self, { kind: "complaint", sid, dealer: high })],
	])("%s", (label, { signature, ...fields }) => {
		expect(signature).toEqual(signed(label, fields));
	});

	// Spec: SIG-4
	test("job agreement", () => {
		const proposal = signProposal(self, {
			...job,
			charterHash: hash,
			spec: sid,
			createdAt: "now",
			nonce: secret,
		});
		const proposed = [
			"althing/job-proposal/1",
			"federation",
			hash,
			sid,
			low,
			"now",
			secret,
			PROTOCOL_VERSION,
		];
		expect(proposal.signature).toEqual(signed(...proposed));
		expect(jobIdOf(proposal)).toBe(toHex(H("althing/job-id/1", cbor(proposed))).slice(0, 32));

		const by = ["federation", "job", low];
		const fields = {
			...job,
			accept: true,
			commitment: hash,
			reason: "why",
			publicSize: 9,
			nonce: secret,
			generation: 2,
		};
		expect([signResponse, signReveal, signAbort].map((sign) => sign(job, self, fields).signature)).toEqual([
			signed("althing/job-response/1", ...by, true, hash, "why", 9),
			signed("althing/job-reveal/1", ...by, secret, 2),
			signed("althing/job-abort/1", ...by, "why"),
		]);
	});

	// Spec: RND-1
	test("a round's value", () => {
		const from = { from: sid, beaconKey: secret };
		const sum = { iteration: 1, proposalHash: hash };

		expect(valueHash({ ...from, sum, generation: 2 })).toEqual(H("althing/step/1", sid, 1, hash, 2, secret));
		expect(valueHash({ ...from, givenUp: 3 })).toEqual(H("althing/step-given-up/1", sid, 3, secret));
		expect(valueHash({ from: sid })).toEqual(H("althing/step/1", sid));
	});
});

describe("the derivation of", () => {
	const config: FastConfig = {
		...job,
		round: 7,
		iteration: 0,
		modelHash: filled(4),
		configHash: filled(5),
		electorate: { members, corruption: 1 },
		selected: members.slice(0, 3),
		minimumSurvivors: 3,
		cohort: { graph: "complete" },
		graphSeed: filled(6),
		length: 10,
		modulusBits: 32,
		coordinator: high,
		self,
		phaseTimeoutMs: 1000,
		random: (length) => new Uint8Array(length).fill(7),
	};
	const round = ["federation", "job", 7, 0, filled(4), filled(5)];
	const who = [cbor(members), 1, cbor(members.slice(0, 3)), 3];
	const sidPre = H(`${D}/pre`, ...round, ...who, cbor({ graph: "complete" }), "", cbor(null), 10, 32, 0);

	// Spec: KEY-1
	test("session ids", () => {
		expect(preliminarySessionId(config)).toEqual(sidPre);
		expect(rosterRootOf(Uint8Array.of(7), hash)).toEqual(H(`${D}/roster`, Uint8Array.of(7), hash));
		expect(derived.sessionId(sidPre, hash)).toEqual(H(`${D}/sid`, sidPre, hash));
	});

	// Spec: KEY-2
	test("seeds", () => {
		const maskKey = generateAgreementKey().publicKey;
		const pairSeed = derived.pairSeeds(sid, secret, high, [{ peer: low, maskKey }]).get(low);

		expect(pairSeed).toEqual(kdf(agree(secret, maskKey), sid, `${D} mask ${low} ${high}`));
		expect(derived.selfMaskKey(sid, secret)).toEqual(kdf(secret, sid, `${D} self mask`));
		expect(derived.seedCommitment(sid, low, secret)).toEqual(H(`${D}/b`, sid, low, secret));
		expect(derived.edgeTag(sid, secret)).toEqual(H(`${D}/edge`, sid, secret).slice(0, 16));
	});

	// Spec: KEY-3
	test("share keys", () => {
		const both = kdf(secret, sid, `${D} share ${low} ${high}`, 64);

		expect(derived.channelKeys(sid, [secret], low, [high])).toEqual([
			{ sealing: both.slice(0, 32), opening: both.slice(32) },
		]);
		expect(derived.sealedData(sid, high, low).bytes).toEqual(H(`${D}/sealed`, sid, high, low));
	});

	// Spec: KEY-5
	test("a fast session's keys", () => {
		const pairKey = kdf(secret, sid, `${D} pair key`);
		const pairKeys = derived.pairKeysOf(sid, [secret, hash], members.slice(1, 3));
		const { pairSeeds } = deal(new FastContext(config), pairKeys);
		expect(pairSeeds.get(high)).toEqual(kdf(pairKey, H(`${D}/fast`, sidPre, high, 1), `${D} fast mask`));

		const ratchet = new PairKeys();
		ratchet.renew(0, pairKeys);
		expect(ratchet.take(1, [high])?.get(high)).toEqual(pairKey);
		expect(ratchet.take(2, [high])?.get(high)).toEqual(kdf(pairKey, new Uint8Array(), `${D} ratchet`));
	});
});
