/** Measures one holder's cost of using a threshold key to sign, decrypt and draw a random value. */
import { randomBytes } from "../../crypto/primitives/random.ts";
import { deal } from "../../crypto/threshold/dealing.ts";
import { isOpeningShare, openingShare, openKey, sealKey } from "../../crypto/threshold/encryption.ts";
import { type KeyShare, type Keyset, publicKey } from "../../crypto/threshold/keyset.ts";
import { combineSignature, SigningNonces, signatureShare } from "../../crypto/threshold/signing.ts";
import { isValueShare, uniqueValue, valueShare } from "../../crypto/threshold/uniqueValue.ts";
import { type Bench, cpuMsOf, median, type Table } from "../bench.ts";

const REPETITIONS = 7;

function milliseconds(step: () => unknown): number {
	return Number(median(Array.from({ length: REPETITIONS }, () => cpuMsOf(step))).toFixed(2));
}

/** Measures with a fifth of the holders corrupt and the charter's default threshold. */
function row(holders: number): Table["rows"][number] {
	const f = Math.floor(holders / 5);
	const threshold = Math.floor((holders + f) / 2) + 1 - f;
	const { commitments, values } = deal({
		seed: randomBytes(32),
		context: randomBytes(32),
		threshold,
		holders,
	});
	const names = Array.from({ length: holders }, (_, i) => String(i));
	const keyset: Keyset = { epoch: 1, charterVersion: 1, threshold, holders: names, commitments };
	const shares = values
		.slice(0, threshold)
		.map((own, i): KeyShare => ({ epoch: 1, index: i + 1, values: own }));
	const [own] = shares as [KeyShare, ...KeyShare[]];
	const message = randomBytes(32);

	const nonces = shares.map((share) => new SigningNonces(share));
	const session = { keyset, message, commitments: nonces.map(({ commitment }) => commitment) };
	const signed = new Map(
		shares.map((share, i) => [share.index, signatureShare(session, share, nonces[i] as SigningNonces)]),
	);
	const sign = () => {
		const fresh = new SigningNonces(own);
		const { commitments: others } = session;
		signatureShare({ ...session, commitments: [fresh.commitment, ...others.slice(1)] }, own, fresh);
	};

	const { capsule } = sealKey(publicKey(keyset, "sealing"), message);
	const opened = shares.map((share) => openingShare(keyset, message, capsule, share));
	const drawn = shares.map((share) => valueShare(keyset, message, share));
	return {
		holders,
		threshold,
		"sign, ms": milliseconds(sign),
		"put a signature together, ms": milliseconds(() => combineSignature(session, signed)),
		"help to open, ms": milliseconds(() => openingShare(keyset, message, capsule, own)),
		"check another's help, ms": milliseconds(() =>
			isOpeningShare(keyset, message, capsule, opened[1] ?? (opened[0] as (typeof opened)[number])),
		),
		"open, ms": milliseconds(() => openKey(message, capsule, opened)),
		"help to draw a value, ms": milliseconds(() => valueShare(keyset, message, own)),
		"check that, ms": milliseconds(() => isValueShare(keyset, message, drawn[0] as (typeof drawn)[number])),
		"draw it, ms": milliseconds(() => uniqueValue(message, drawn)),
	};
}

export const keyUses: Bench<{ holders: readonly number[] }> = {
	name: "key-uses",
	summary: "threshold signing, decryption and random values",
	options: { holders: { description: "holders of the key", default: [5, 20, 100] } },
	libraries: ["libsodium-wrappers-sumo", "@noble/curves"],
	notes: ["The requester verifies t responses. A signature is verified once, as a whole."],
	run: async ({ holders }) => [
		{ title: "one member's steps, CPU time, median of seven", rows: holders.map(row) },
	],
};
