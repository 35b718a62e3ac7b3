/**
 * One party's work in an exchange by oblivious transfer. Matching and claims are the real ones. A public function stands
 * in for the bins' functions, which test/crypto covers.
 */
import { binCount, CHOICES, HASH_WORDS } from "#crypto/psi/transfer/bins.ts";
import { type ClaimSide, claimedKeys, commonKeys } from "#crypto/psi/transfer/matching.ts";
import { VALUE_WORDS } from "#crypto/psi/transfer/rowHash.ts";
import type { TransferResult, TransferTask } from "#protocols/psi/index.ts";
import { TRANSFER_LISTS, type TransferList } from "#src/techniques/psi/transfer/lists.ts";

export class TransferParty {
	/** The intersection as it is on the disk, in ascending order. */
	list: number[] | undefined;
	readonly #keys: readonly number[];
	#side: ClaimSide = { claimKey: new Uint8Array(), hashes: new Uint32Array() };
	#values = new Int32Array();
	#tags: Uint8Array = new Uint8Array();
	#claims: Uint8Array = new Uint8Array();
	#common: Uint32Array = new Uint32Array();

	/** @param keys at most one chunk of tags at the sender */
	constructor(keys: readonly number[]) {
		this.#keys = keys;
	}

	run(task: TransferTask): TransferResult {
		switch (task.kind) {
			case "hash":
				return { kind: "hashed", keys: this.#keys.length };
			case "open":
				this.#open(task.exchange, task.role === "sender" ? CHOICES : 1);
				return { kind: "opened" };
			case "give":
				return { kind: "given", content: this.#give(task.list, task.chunk) };
			case "take":
				if (task.list === "tags") this.#tags = task.content;
				if (task.list === "claims") this.#common = claimedKeys(this.#side, task.content);
				return {
					kind: "taken",
					keys: task.list === "offer" ? Buffer.from(task.content).readUInt32LE() : undefined,
				};
			case "match": {
				const { keys, claims } = commonKeys(
					this.#side,
					this.#values,
					new Int32Array(Uint8Array.from(this.#tags).buffer),
				);
				[this.#common, this.#claims] = [keys, claims];
				return { kind: "matched", common: keys.length };
			}
			case "list": {
				this.list = Array.from(this.#common, (index) => this.#keys[index]!).sort((a, b) => a - b);
				const matches = this.list.length;
				return { kind: "listed", learned: { matches, records: matches, unreadable: 0 } };
			}
		}
	}

	#open(exchange: Uint8Array, choices: number): void {
		const session = Buffer.from(exchange).readInt32LE();
		const hashes = new Uint32Array(this.#keys.length * HASH_WORDS);
		this.#side = { claimKey: exchange, hashes };
		this.#values = new Int32Array(this.#keys.length * choices * VALUE_WORDS);
		for (const [index, key] of this.#keys.entries()) {
			hashes[index * HASH_WORDS] = key;
			for (let choice = 0; choice < choices; choice++)
				this.#values.set([key, session + choice, ~key], (index * choices + choice) * VALUE_WORDS);
		}
	}

	#give(list: TransferList, chunk: number): Uint8Array {
		if (list === "tags") return new Uint8Array(this.#values.slice().buffer);
		if (list === "claims") return this.#claims;
		const { unitBytes, chunkUnits } = TRANSFER_LISTS[list];
		const units = list === "bins" ? binCount(this.#keys.length) : chunkUnits;
		const content = new Uint8Array(unitBytes * Math.min(chunkUnits, units - chunk * chunkUnits));
		if (list === "offer") new DataView(content.buffer).setUint32(0, this.#keys.length, true);
		return content;
	}
}
