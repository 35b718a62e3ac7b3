/**
 * Opens the federation. The network, the threshold key and federated jobs run only while this node is a member, so
 * they start and stop in the federation's `onMember` and `onLeft` callbacks. A former member can still read its jobs.
 */

import { join } from "node:path";
import { defineDataFile } from "../api/restoreRules.ts";
import { Reconciliation } from "../audit/messages/reconciliation.ts";
import { jobPayloadBytes } from "../config/payloads.ts";
import { Offers } from "../data/offers/offers.ts";
import { Publications } from "../data/offers/publications.ts";
import { FederationCommands } from "../federation/commands.ts";
import { serveDialBack } from "../federation/dialBack.ts";
import { Federation } from "../federation/federation.ts";
import { serveTime } from "../federation/memberClocks.ts";
import { countUsuallyNeeded } from "../jobs/admission/sumProtection.ts";
import type { Jobs } from "../jobs/jobs.ts";
import type { Part } from "../lifecycle/lifecycle.ts";
import type { Libp2pNetwork } from "../network/libp2p/index.ts";
import type { Recovery } from "../recovery/recovery.ts";
import { Keys } from "../threshold/keys.ts";
import { KeyUses } from "../threshold/requests/keyUses.ts";
import { SOFTWARE } from "../version.ts";
import { MiB, type NodeContext } from "./context.ts";
import type { LocalParts } from "./data.ts";
import { createOfflineScope, openJobs } from "./jobs.ts";
import { openRecovery } from "./recovery.ts";

export const KEYS_FOLDER = defineDataFile("keys", {
	subject: "Key share",
	advice:
		"The node gets a new share of the federation's key when the members reshare it. If the others hold too few shares, as in a federation of two, they generate a new key, and files encrypted to the old key cannot be decrypted.",
});

export interface Membership extends Part {
	readonly federation: Federation;
	readonly federationCommands: FederationCommands;
	readonly keys: Keys;
	readonly keyUses: KeyUses;
	readonly offers: Offers;
	readonly recovery: Recovery;
	/** Returns undefined until this node has become a member. */
	readonly federatedJobs: () => Jobs | undefined;
}

export async function openFederation(node: NodeContext, local: LocalParts): Promise<Membership> {
	const { config } = node;
	const { checkpoints } = local.auditProofs;
	checkpoints.remember(local.data.formerJobs.names);
	const offers = await openOffers(node, local);
	const recovery = await openRecovery(node, local, offers);
	const jobs = new FederatedJobs(node, local, offers);
	// A member's callbacks run before `Federation.open` resolves.
	let opened: Federation | undefined;
	const { keys, keyUses } = createThresholdKey(node, local, jobs, {
		federation: () => opened,
		proposeRules: (rules, context) => federationCommands.proposeRules(rules, context),
	});
	node.later.keyUses = keyUses;
	const federation = await Federation.open({
		self: node.self,
		identitySeed: node.secrets.identitySeed,
		organization: config.organization.name,
		software: SOFTWARE,
		store: local.store,
		records: local.data.records,
		autoApproveMembers: config.policy.autoApproveMembers,
		autoApproveJobs: config.policy.autoApproveJobs,
		network: networkOptions(node),
		declaredRecords: () => local.data.datasets.totalRecords(),
		log: node.log.child({ component: "federation" }),
		nowMs: () => performance.now(),
		publish: node.publish,
		onCharter: (version) => {
			node.metrics.charterVersion.set(version);
			checkpoints.charterChanged();
			offers.charterChanged();
			recovery.charterChanged();
			keys.charterChanged();
			keyUses.charterChanged(version);
			jobs.current?.watch.charterChanged();
		},
		awaitedByKey: () => keys.unapproved(),
		onMember: async (network, joined) => {
			checkpoints.attach(network, joined);
			offers.attach(network, joined);
			await keys.open(network, joined);
			await keyUses.open(network, joined);
			serveTime(network, node.clock.nowMs);
			serveDialBack(network);
			await recovery.attach(network, joined);
			await jobs.start(network, joined, keyUses);
		},
		onLeft: async () => {
			checkpoints.detach();
			offers.detach();
			recovery.detach();
			await keyUses.stop();
			await keys.leave();
			await jobs.leave();
		},
		onFatal: node.fail,
	});
	opened = federation;
	await jobs.openAsFormerMember(federation);
	await recovery.follow(federation);
	const federationCommands: FederationCommands = new FederationCommands(federation, {
		self: node.self,
		store: local.store,
		autoApproveJobs: config.policy.autoApproveJobs,
		nowMs: () => performance.now(),
		signatureOf: async (version) => keyUses.signatureOf({ kind: "charter", version }),
		countNeededForRounds: countUsuallyNeeded,
	});
	await local.entries.logEarlierCharter(federation.chain);
	return {
		federation,
		federationCommands,
		keys,
		keyUses,
		offers,
		recovery,
		federatedJobs: () => jobs.current,
		async stop() {
			await recovery.stop();
			await jobs.stop();
			await offers.stop();
			await keyUses.stop();
			await keys.stop();
			await federation.stop();
		},
	};
}

/** The jobs that this node runs with other members, and the reconciliation of their messages. */
class FederatedJobs {
	current: Jobs | undefined;
	readonly #node: NodeContext;
	readonly #local: LocalParts;
	readonly #offers: Offers;
	#reconciliation: Reconciliation | undefined;

	constructor(node: NodeContext, local: LocalParts, offers: Offers) {
		this.#node = node;
		this.#local = local;
		this.#offers = offers;
	}

	async start(network: Libp2pNetwork, federation: Federation, keyUses: KeyUses): Promise<void> {
		const { chain } = federation;
		if (chain === undefined) return;
		const { store, auditProofs } = this.#local;
		this.#reconciliation = new Reconciliation({
			network,
			audit: store.audit,
			cosigned: (peer) => auditProofs.checkpoints.state.cosigned.get(peer),
			isJob: (jobId) => this.current?.known.has(jobId) === true,
			isStalled: (jobId) => this.current?.isStalled(jobId) === true,
			log: this.#node.log.child({ component: "audit" }),
			publish: this.#node.publish,
			onError: this.#node.report,
		});
		this.current = await openJobs(this.#node, this.#local, {
			of: "federation",
			network: this.#reconciliation.network,
			federationId: chain.federationId,
			charter: () => federation.chain?.head ?? chain.head,
			charterByHash: (hash) => federation.charterByHash(hash),
			unconfirmed: () => federation.unconfirmed,
			holdsJobs: () => federation.holdsJobs,
			brokenLinks: () => federation.brokenLinks(),
			beacons: keyUses.beacons,
			offersOf: (peer) => this.#offers.offersOf(peer),
		});
	}

	/** Opens the jobs without a network, if this node had left the federation before it started. */
	async openAsFormerMember({ chain }: Federation): Promise<void> {
		const { peer } = this.#node.self;
		if (chain === undefined || chain.hasMember(peer) || this.current !== undefined) return;
		this.current = await openJobs(this.#node, this.#local, createOfflineScope(peer, chain));
	}

	async stop(): Promise<void> {
		await this.current?.stop();
		await this.#reconciliation?.stop();
	}

	/** The new charter has already failed the unfinished jobs. */
	async leave(): Promise<void> {
		await this.#reconciliation?.stop();
	}
}

async function openOffers(node: NodeContext, { store, data: { datasets } }: LocalParts): Promise<Offers> {
	return new Offers({
		self: node.self.peer,
		organization: node.config.organization.name,
		datasets,
		publications: await Publications.open(store, datasets),
		log: node.log.child({ component: "offers" }),
		publish: node.publish,
		onError: node.report,
	});
}

function createThresholdKey(
	node: NodeContext,
	{ store, data }: LocalParts,
	jobs: FederatedJobs,
	{
		federation,
		proposeRules,
	}: Pick<FederationCommands, "proposeRules"> & { federation: () => Federation | undefined },
): Pick<Membership, "keys" | "keyUses"> {
	const shared = {
		self: node.self,
		log: node.log.child({ component: "keys" }),
		nowMs: () => performance.now(),
	};
	const keys: Keys = new Keys(
		{
			...shared,
			proposeRules,
			onFatal: node.fail,
			directory: join(node.directory, KEYS_FOLDER),
			storeKey: node.secrets.storeKey,
			space: store.space,
			journal: store.journal,
			audit: store.audit,
			records: data.records,
			publish: (event) => {
				node.publish(event);
				if (event.type === "keys.epoch") node.later.keyUses?.keyChanged();
			},
		},
		federation,
	);
	const keyUses = new KeyUses({
		...shared,
		onError: node.report,
		key: () => keys.current(),
		formerNames: data.formerJobs.names,
		autoApproveOpenings: node.config.policy.autoApproveOpenings,
		isDue: (occasion) => jobs.current?.isDue(occasion) === true,
		released: (jobId) => data.models.released(jobId),
		releasedJobs: (isWanted) => data.models.releasedJobs(isWanted),
		store,
		publish: node.publish,
	});
	return { keys, keyUses };
}

function networkOptions({
	config: { network, policy },
	directory,
	registry,
	connector,
	certificate,
}: NodeContext) {
	return {
		listen: [...network.listen, ...network.webSocket.listen],
		...(network.announce.length > 0 ? { announce: network.announce } : {}),
		bootstrap: network.bootstrap,
		limits: {
			maxBlobBytes: network.limits.maximumPayloadMiB * MiB,
			maxJobBlobBytes: jobPayloadBytes(network.limits),
			payloadPermits: network.limits.payloadsInMemory,
			payloadMemoryBytes: network.limits.payloadMemoryMiB * MiB,
			messagesPerSecond: network.limits.messagesPerSecond,
			memberBytesPerSecond: network.limits.megabytesPerSecond * MiB,
			maxConnections: network.limits.maximumConnections,
		},
		relay: network.relay,
		fastRounds: policy.fastRounds,
		connector,
		certificate,
		dataDirectory: directory,
		metrics: registry,
	};
}
