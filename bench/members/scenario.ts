/** What the benchmark needs to run one protocol among many members, and to run one of them again alone. */
import type { SigningKey } from "../../crypto/primitives/identity.ts";
import type { Effects, Machine, PeerId } from "../../protocols/contract.ts";
import type { Electorate } from "../../protocols/decision/index.ts";
import { corruptionAt } from "../../protocols/federation/charter/charter.ts";
import { MAX_MEMBERS, rulesSchema } from "../../protocols/federation/charter/rules.ts";

/** The default rules, in a large federation. */
export const RULES = rulesSchema.parse({ maximumMembers: MAX_MEMBERS });

interface Member<Message, Task, Result> {
	readonly machine: Machine<Message, Task, Result, unknown, unknown>;
	/** Takes the member's first steps. */
	begin(nowMs: number): readonly Effects<Message, Task, unknown, unknown>[];
	/** @throws Error if the member has finished with a wrong outcome */
	isDone(): boolean;
}

export interface Scenario<Message = unknown, Task = unknown, Result = unknown> {
	readonly keys: readonly SigningKey[];
	/** Creates a member, which takes the same steps whenever it gets the same inputs. */
	member(index: number): Member<Message, Task, Result>;
	encode(message: Message): Uint8Array;
	decode(encoded: Uint8Array): Message;
	runTask?(task: Task, index: number): Result;
}

/** One input of a member, as plain data. */
export type Input = { readonly nowMs: number } & (
	| { readonly from: PeerId; readonly encoded: Uint8Array; readonly blob?: Uint8Array | undefined }
	| { readonly timer: string }
	| { readonly work: string }
);

export function electorateOfKeys(keys: readonly SigningKey[]): Electorate {
	return { members: keys.map(({ peer }) => peer), corruption: corruptionAt(RULES, keys.length) };
}
