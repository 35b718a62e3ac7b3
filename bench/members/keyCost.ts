/** What one epoch of the threshold key would cost a member, from one dealing. Each member checks every other's. */
import { encodeCanonical } from "../../crypto/encoding/cbor.ts";
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import { deal } from "../../crypto/threshold/dealing.ts";
import { corruptionAt } from "../../protocols/federation/charter/charter.ts";
import { DEFAULT_MAX_MEMBERS } from "../../protocols/federation/charter/rules.ts";
import { flawOf, signDealing } from "../../protocols/threshold/dealing.ts";
import { generatedKeys } from "../../testnet/simulate/generatedFederation.ts";
import { cpuSeconds } from "../bench.ts";
import type { Cost } from "./aloneThread.ts";
import { RULES } from "./scenario.ts";

/**
 * Checks a dealing for the most holders that a key can have. Its size and the number of dealings both grow with n.
 * @returns a lower bound by the number of members, without dealing, combining and consensus
 */
export function keyCost(): (size: number) => Partial<Cost> {
	const holders = DEFAULT_MAX_MEMBERS;
	const threshold = Math.floor((holders - corruptionAt(RULES, holders)) / 2) + 1;
	const plan = {
		charterVersion: 1,
		epoch: 1,
		threshold,
		generation: 1,
		previous: null,
		passesOn: false,
		format: 2,
	} as const;
	const samples = generatedKeys(5).map((key: SigningKey, i) => {
		const seed = new Uint8Array(32).fill(i);
		const dealing = signDealing(key, "bench", plan, deal({ seed, context: seed, threshold, holders }));
		const [flaw, seconds] = cpuSeconds(() => flawOf("bench", dealing, undefined, undefined));
		if (flaw !== undefined) throw new Error(`the dealing is invalid: ${flaw}`);
		return { seconds, bytes: encodeCanonical(dealing as never).length };
	});
	const { seconds, bytes } = samples.reduce((least, one) => (one.seconds < least.seconds ? one : least));
	return (size) => {
		const dealings = ((size - 1) * size) / holders;
		return { cpuSeconds: dealings * seconds, bytes: 2 * dealings * bytes };
	};
}
