/** The worker thread that holds one party's state for the duration of one computation. */

import { equalBytes } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { serveTasks } from "#node/workers/serveTasks.ts";
import type { EncryptedSetting } from "#src/techniques/homomorphic/regression/party.ts";
import { type ComputingHost, PartyHost, type Turn } from "#src/techniques/mpc/execution/host.ts";
import { type ProgramSetting, partyHost } from "#src/techniques/mpc/plan.ts";
import type { SharedRounds } from "#src/techniques/training/plan/sharedRounds.ts";
import { SHARED_RULES } from "#src/techniques/training/robustness/shares/allRules.ts";
import { uninterrupted } from "#src/uninterrupted.ts";

/** Describes the computation. Every task carries it, because a crashed thread's replacement has no state. */
export type PartySetting = ComputingSetting | RuleSetting;
/** The setting of a job that is a single computation. */
export type ComputingSetting = ProgramSetting | EncryptedSetting;

/** The setting of training under MPC. */
export interface RuleSetting {
	readonly onShares: SharedRounds;
	/** This node's index in the round. */
	readonly party: number;
}

export type PartyTask = { readonly setting: PartySetting } & (
	| {
			readonly kind: "begin";
			readonly stage: number;
			readonly session: Uint8Array;
			readonly state: Uint8Array | undefined;
	  }
	/**
	 * @property session the attempt that the messages belong to; the stage may have restarted in the meantime
	 */
	| { readonly kind: "hear"; readonly session: Uint8Array; readonly received: readonly Uint8Array[] }
	| {
			readonly kind: "share";
			readonly session: Uint8Array;
			readonly inputs: Readonly<Record<string, Float64Array>>;
	  }
	| { readonly kind: "disclose"; readonly stage: number; readonly state: Uint8Array }
	| {
			readonly kind: "open";
			readonly stage: number;
			readonly state: Uint8Array | undefined;
			readonly received: readonly Uint8Array[];
	  }
);

export type PartyAnswer =
	/** @property isPreprocessing whether the host has not received its inputs in this attempt yet */
	| (Turn & { readonly isPreprocessing?: boolean })
	| { readonly kind: "disclosed"; readonly messages: readonly Uint8Array[] }
	| { readonly kind: "opened"; readonly result: Uint8Array };

/**
 * Hosts by party index and circuits. Training redraws the computing parties each round, but still gets
 * requests about the previous one.
 */
const hosts = new Map<string, ComputingHost>();

async function hostOf(setting: PartySetting): Promise<ComputingHost> {
	if ("onShares" in setting) {
		const { rule, shape, threshold } = setting.onShares;
		return new PartyHost(SHARED_RULES[rule].circuits(shape), setting.party, threshold, shape.sites);
	}
	if ("threshold" in setting && setting.spec.technique === "secure_mpc") return partyHost(setting);
	// Loaded lazily, because no other computation needs its library.
	const { encryptingHost } = await uninterrupted(() => import("#src/techniques/homomorphic/host.ts"));
	return encryptingHost(setting);
}

/** The session of the latest attempt. */
let present = new Uint8Array();
/** Whether the host has been given its inputs in that attempt. */
let hasInputs = false;

function marked(turn: Turn): PartyAnswer {
	return turn.kind === "speak" && !hasInputs ? { ...turn, isPreprocessing: true } : turn;
}

/** @throws AlthingError `mpc.interrupted` */
function requirePresent(session: Uint8Array): void {
	if (!equalBytes(session, present)) throw new AlthingError("mpc.interrupted", "the stage has restarted");
}

async function answer(task: PartyTask): Promise<PartyAnswer> {
	const { setting } = task;
	const name = `${setting.party}/${"onShares" in setting ? setting.onShares.circuits.join() : ""}`;
	const host = hosts.get(name) ?? (await hostOf(setting));
	hosts.set(name, host);
	switch (task.kind) {
		case "begin":
			present = Uint8Array.from(task.session);
			hasInputs = false;
			return marked(await host.begin(task.stage, task.session, task.state));
		case "hear":
			requirePresent(task.session);
			return marked(await host.hear(task.received));
		case "share":
			requirePresent(task.session);
			hasInputs = true;
			return host.share(task.inputs);
		case "disclose":
			return { kind: "disclosed", messages: host.disclose(task.stage, task.state) };
		case "open":
			return { kind: "opened", result: await host.open(task.stage, task.state, task.received) };
	}
}

serveTasks<PartyTask, PartyAnswer>(async (task) => ({ result: await answer(task) }));
