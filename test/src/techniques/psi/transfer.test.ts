/** A whole exchange by oblivious transfer, its work done here. */
import { expect, it } from "vitest";
import { randomBytes } from "#crypto/primitives/random.ts";
import { binCount, CHOICES, HASH_WORDS, placedKeys } from "#crypto/psi/transfer/bins.ts";
import { CLAIM_BYTES } from "#crypto/psi/transfer/matching.ts";
import { COLUMNS } from "#crypto/psi/transfer/obliviousFunction.ts";
import {
	ReceiverExchange,
	SenderExchange,
	type TransferWorkers,
} from "#src/techniques/psi/transfer/exchange.ts";
import { transferWorkerTasks } from "#src/techniques/psi/transfer/workerTasks.ts";

const workers = (async (name: keyof typeof transferWorkerTasks, task: never) =>
	(await transferWorkerTasks[name](undefined, task)).result) as TransferWorkers;

function hashesOf(keys: number): Uint32Array {
	const hashes = new Uint32Array(new SharedArrayBuffer(4 * HASH_WORDS * keys));
	hashes.set(new Uint32Array(randomBytes(hashes.byteLength).buffer));
	return hashes;
}

it("tells both sides what is common, and refuses what does not belong to it", { tags: "slow" }, async () => {
	const id = randomBytes(32);
	const [own, others] = [hashesOf(30), hashesOf(20)];
	others.set(own.subarray(10 * HASH_WORDS, 15 * HASH_WORDS), 3 * HASH_WORDS);
	const receiver = await ReceiverExchange.open(id, own, workers);
	const sender = await SenderExchange.open(id, others, workers);

	const offer = await receiver.give("offer", 0);
	const nothing = offer.slice().fill(0, 4);
	await expect(sender.take("offer", 0, nothing)).rejects.toMatchObject({ code: "psi.wrong_transfer" });
	expect(await sender.take("offer", 0, offer)).toBe(30);
	const answer = await sender.give("answer", 0);
	await expect(receiver.take("answer", 0, answer.slice().fill(255, 0, 32))).rejects.toMatchObject({
		code: "psi.wrong_transfer",
	});
	await receiver.take("answer", 0, answer);

	const bins = await receiver.give("bins", 0);
	expect(bins).toHaveLength((binCount(30) * COLUMNS) / 8);
	await sender.take("bins", 0, bins);
	await receiver.take("tags", 0, await sender.give("tags", 0));
	expect(await receiver.match()).toBe(5);
	const places = Array.from({ length: 30 }, (_, place) => place);
	expect(places.filter((place) => receiver.common.has(place))).toEqual([10, 11, 12, 13, 14]);

	const claims = await receiver.give("claims", 0);
	const changed = (at: number, value: number) => claims.with(at, value);
	for (const wrong of [
		changed(4, claims[4]! ^ 1),
		// A key that the receiver lacks, one beyond the list, and one key twice.
		changed(0, 2),
		changed(4 * CLAIM_BYTES, 20),
		Uint8Array.from([...claims.subarray(0, CLAIM_BYTES), ...claims]),
	])
		await expect(sender.take("claims", 0, wrong)).rejects.toMatchObject({ code: "psi.wrong_claim" });
	expect(sender.common.count).toBe(0);
	await sender.take("claims", 0, claims);
	expect(places.filter((place) => place < 20 && sender.common.has(place))).toEqual([3, 4, 5, 6, 7]);
});

it("sends the same claims whichever bins the receiver's other keys leave to the common ones", {
	tags: "slow",
}, async () => {
	const id = randomBytes(32);
	/** Keys whose choices all fall into different bins. */
	const spread = (keys: number, firstBin: number) =>
		hashesOf(keys).map((word, at) => (at % HASH_WORDS < 4 ? word : (firstBin + at) * 2 ** 20));
	const senders = spread(5, 0);
	const common = senders.subarray(HASH_WORDS, 4 * HASH_WORDS);
	/** The receiver's first three keys are its own, and the last three are common. */
	const [alone, crowded] = [spread(6, 100), spread(6, 200)];
	for (const own of [alone, crowded]) own.set(common, 3 * HASH_WORDS);
	// Its own keys take the first bin of one common key, and the first two bins of another.
	for (const [key, [other, choice]] of (
		[
			[3, 0],
			[4, 0],
			[4, 1],
		] as const
	).entries()) {
		const from = other * HASH_WORDS + 4;
		crowded[key * HASH_WORDS + 4] = crowded[from + choice]!;
	}
	const choices = Array.from(
		placedKeys(crowded)
			.filter((entry) => entry >= 3 * CHOICES)
			.sort(),
		(entry) => entry % CHOICES,
	);
	expect(choices).toEqual([1, 2, 0]);

	const claimsOf = async (own: Uint32Array) => {
		const receiver = await ReceiverExchange.open(id, own, workers);
		const sender = await SenderExchange.open(id, senders, workers);
		await sender.take("offer", 0, await receiver.give("offer", 0));
		await receiver.take("answer", 0, await sender.give("answer", 0));
		await sender.take("bins", 0, await receiver.give("bins", 0));
		await receiver.take("tags", 0, await sender.give("tags", 0));
		expect(await receiver.match()).toBe(3);
		return receiver.give("claims", 0);
	};
	expect(await claimsOf(crowded)).toEqual(await claimsOf(alone));
});

it("claims no key that the sender does not know, although a secret of zeros gives it every bin's value", {
	tags: "slow",
}, async () => {
	const id = randomBytes(32);
	const own = hashesOf(30);
	const bins = binCount(30);
	// One made-up key for each bin, with all its choices there, and then one key of the receiver's.
	const madeUp = hashesOf(bins + 1);
	for (let bin = 0; bin < bins; bin++)
		madeUp.fill((bin * 2 ** 32) / bins, bin * HASH_WORDS + 4, bin * HASH_WORDS + 4 + CHOICES);
	madeUp.set(own.subarray(0, HASH_WORDS), bins * HASH_WORDS);
	const withZeros: TransferWorkers = (name, task) => {
		if (name === "chooseKeys") (task as { secret: Int32Array }).secret.fill(0);
		return workers(name, task);
	};
	const receiver = await ReceiverExchange.open(id, own, workers);
	const sender = await SenderExchange.open(id, madeUp, withZeros);
	await sender.take("offer", 0, await receiver.give("offer", 0));
	await receiver.take("answer", 0, await sender.give("answer", 0));
	await sender.take("bins", 0, await receiver.give("bins", 0));
	for (const chunk of [0, 1]) await receiver.take("tags", chunk, await sender.give("tags", chunk));
	// Guesses can be checked against a claim without limit, so each one reveals its key.
	expect(await receiver.match()).toBe(1);
});
