/** The values that every part of the daemon shares. They exist before the first part starts. */

import { type SigningKey, signingKeyFromSeed } from "../../crypto/primitives/identity.ts";
import type { NewEvent } from "../api/call.ts";
import type { Clock } from "../api/clock.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { NodeConfig } from "../config/schema.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import type { Lifecycle } from "../lifecycle/lifecycle.ts";
import type { Logger } from "../logging/logger.ts";
import { declareLoad, declareMetrics, type NodeMetrics, NodeRegistry } from "../logging/metrics.ts";
import type { Connector } from "../outbound/connector.ts";
import type { ServerCertificate } from "../outbound/serverCertificate.ts";
import { EventHub } from "../rpc/events.ts";
import type { DiskSpace } from "../store/diskSpace.ts";
import { isStoreFailure } from "../store/index.ts";
import type { KeyUses } from "../threshold/requests/keyUses.ts";
import type { Trainers } from "../trainers/trainers.ts";
import type { NodeEntries } from "./auditEntries.ts";

export const MiB = 1024 * 1024;

interface NodeSettings {
	readonly directory: string;
	readonly config: NodeConfig;
	readonly log: Logger;
	readonly space: DiskSpace;
	readonly connector: Connector;
	/** For secure WebSockets, if the node listens on any. */
	readonly certificate: ServerCertificate | undefined;
	/** Whether unfinished jobs are halted instead of resumed. */
	readonly haltsJobs?: boolean | undefined;
	/** An absolute path, which isolated code must not see. */
	readonly passphraseFile?: string | undefined;
	readonly secrets: { readonly identitySeed: Uint8Array; readonly storeKey: Uint8Array };
}

/**
 * The parts that earlier parts call back into. For example, datasets open before jobs, but a dataset cannot be removed
 * while a job uses it. Each field is set once, when its part is created. All other dependencies are arguments.
 */
interface LaterParts {
	entries?: NodeEntries;
	budgets?: Budgets;
	trainers?: Trainers;
	keyUses?: KeyUses;
	jobs?: AllJobs;
	trainings?: { readonly isPreparing: boolean };
}

export interface NodeContext extends NodeSettings {
	readonly self: SigningKey;
	readonly startedAt: string;
	readonly clock: Clock;
	readonly registry: NodeRegistry;
	readonly metrics: NodeMetrics;
	readonly events: EventHub;
	readonly later: LaterParts;
	/** Publishes an event. An event that blames a member is written to the audit log first. */
	readonly publish: (event: NewEvent) => void;
	/** Stops the node because of a fatal error. */
	readonly fail: (error: unknown) => void;
	/** Handles the error of work that the node can do without: logs it, and stops the node only if the store has failed. */
	readonly report: (error: unknown) => void;
	/** Begins a graceful shutdown. */
	readonly stop: (reason: string) => void;
}

export function createContext(
	settings: NodeSettings,
	lifecycle: Pick<Lifecycle, "fail" | "stop">,
): NodeContext {
	const later: LaterParts = {};
	const clock = { nowMs: () => Date.now() };
	const events = new EventHub({ clock });
	const registry = new NodeRegistry();
	const metrics = declareMetrics(registry);
	declareLoad(registry, () => later.jobs?.load() ?? { uses: [], queued: [] });

	function fail(error: unknown): void {
		later.entries?.logFailure(error);
		void lifecycle.fail(error);
	}

	function report(error: unknown): void {
		if (isStoreFailure(error)) fail(error);
		else settings.log.error({ err: error }, "a background task failed; the node continues");
	}

	function publish(event: NewEvent): void {
		const logged = later.entries?.logBlame(event);
		if (logged === undefined) events.publish(event);
		else logged.then(() => events.publish(event)).catch(report);
	}

	return {
		...settings,
		self: signingKeyFromSeed(settings.secrets.identitySeed),
		startedAt: new Date().toISOString(),
		clock,
		registry,
		metrics,
		events,
		later,
		publish,
		fail,
		report,
		stop: (reason) => void lifecycle.stop(reason),
	};
}
