/** Dataset discovery: connects protocols/offers to the network, this organization's datasets and the RPC. */

import { encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type CharterChain, listMembersWithRecords } from "#protocols/federation/index.ts";
import { OfferExchange, type OffersChanged } from "#protocols/offers/exchange.ts";
import { decodeOfferMessage, type OfferMessage } from "#protocols/offers/messages.ts";
import { encodeOffers, type OfferList, withoutDescriptions } from "#protocols/offers/offerList.ts";
import { descriptionsIn, withDescriptions } from "#src/data/features/descriptions.ts";
import { columnsOf } from "#src/data/features/featureColumns.ts";
import { sharedSchema } from "#src/data/formats/statedFormats.ts";
import { actorOf, type CallContext, type NewEvent } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type {
	FederationDatasets,
	OfferService,
	Publication,
	SchemaRequest,
	SchemaView,
} from "../../api/data/offers.ts";
import { peerNamed, rosterOf } from "../../federation/roster.ts";
import type { Logger } from "../../logging/logger.ts";
import { MachineDriver } from "../../machineDriver.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import type { Datasets } from "../datasets.ts";
import { listColumns } from "../datasetViews.ts";
import { looksMeasured } from "../measuring/measuredSchema.ts";
import { describedSchemaOf } from "../registered.ts";
import { describeSchemaSource, type FoundSchema, resolveSchema } from "./datasetSchema.ts";
import { comparedDatasets, MEASURED_WARNING } from "./offerViews.ts";
import type { Publications } from "./publications.ts";

const CHANNEL = "offers";

interface OffersOptions {
	readonly self: PeerId;
	readonly organization: string;
	readonly datasets: Pick<Datasets, "list" | "get" | "require" | "onRemoved">;
	readonly publications: Publications;
	readonly log: Logger;
	readonly publish: (event: NewEvent) => void;
	readonly onError: (error: unknown) => void;
}

interface Membership {
	readonly network: Pick<Libp2pNetwork, "send" | "onMessage" | "onPeerChange" | "peers" | "reportFault">;
	readonly federation: { readonly chain: CharterChain | undefined };
	readonly unsubscribe: readonly (() => void)[];
}

export class Offers implements OfferService {
	readonly #options: OffersOptions;
	readonly #machine = new OfferExchange(Date.now());
	readonly #driver: MachineDriver<OfferMessage, never, never, OffersChanged, never>;
	#membership: Membership | undefined;

	constructor(options: OffersOptions) {
		this.#options = options;
		this.#driver = new MachineDriver(this.#machine, {
			persist: async (record) => record,
			execute: async (task) => task,
			send: async (to, message) =>
				this.#membership?.network.send(to, CHANNEL, { body: encodeCanonical(message) }),
			onOutput: ({ member }) => this.#announce(member),
			onFault: ({ peer, code }) => this.#onFault(peer, code),
			onError: options.onError,
			survivesErrors: true,
			nowMs: () => performance.now(),
		});
		options.datasets.onRemoved((name, actor) => this.#withdraw(name, actor));
	}

	/** Returns another member's schemas as jobs have them, or undefined if they are unknown. */
	offersOf(peer: PeerId): OfferList | undefined {
		const offers = this.#machine.offersOf(peer);
		return offers && withoutDescriptions(offers);
	}

	async publish(
		...[{ name, accept }, { caller }]: Parameters<OfferService["publish"]>
	): Promise<Publication> {
		const { datasets, publications } = this.#options;
		const { description, columnDescriptions } = datasets.require(name);
		if (this.#chain === undefined)
			throw new AlthingError(
				"federation.not_member",
				"This node is not a member of a federation. Join one, and then publish the schema.",
			);
		if (!accept && looksMeasured(description) && !this.#own().has(name))
			throw new AlthingError(
				"offers.measured_schema",
				`${MEASURED_WARNING} To publish it anyway, run \`althing data publish ${name} --accept\`.`,
				{ name },
			);
		await publications.add(name, this.#chain.federationId, actorOf(caller));
		this.#publishOwn();
		return { name, schema: withDescriptions(sharedSchema(description), columnDescriptions) };
	}

	/** Returns the datasets whose publication a restore has suspended. */
	suspended(): string[] {
		return this.#options.publications.suspendedIn(this.#chain?.federationId);
	}

	/** Publishes them again. */
	async resume(): Promise<void> {
		const { publications, log } = this.#options;
		const { federationId = "" } = this.#chain ?? {};
		for (const name of this.suspended()) {
			await publications.add(name, federationId, undefined).catch((error: unknown) => {
				if (!hasCode(error, "offers.past_limit")) throw error;
				log.warn({ dataset: name, err: error }, "could not publish the schema again");
			});
		}
		this.#publishOwn();
	}

	async unpublish({ name }: { name: string }, { caller }: CallContext): Promise<void> {
		this.#options.datasets.require(name);
		await this.#withdraw(name, actorOf(caller));
	}

	async list({ name }: { name?: string | undefined }): Promise<FederationDatasets> {
		const { self, organization, datasets } = this.#options;
		const own = new Map(
			(await datasets.list()).map(({ name }) => [name, describedSchemaOf(datasets.require(name))]),
		);
		const links = this.#membership?.network.peers() ?? [];
		const connected = new Set([self, ...links.filter((link) => link.connected).map(({ peer }) => peer)]);
		const members = (this.#chain?.head.members ?? []).map(({ peer, organization }) => ({
			peer,
			organization,
			self: peer === self,
		}));
		const holdings = [
			{ member: members.find((one) => one.self) ?? { peer: self, organization, self: true }, schemas: own },
			...members.map((member) => ({ member, schemas: this.#machine.offersOf(member.peer) })),
		];
		return {
			members: members.map((member) => ({
				...member,
				known: member.self || this.#machine.offersOf(member.peer) !== undefined,
				connected: connected.has(member.peer),
			})),
			datasets: comparedDatasets(holdings, this.#own(), name),
		};
	}

	/** @throws AlthingError `federation.ambiguous_member`, or as {@link resolveSchema} */
	resolve({ name, waitFor }: SchemaRequest): FoundSchema {
		const { self, datasets } = this.#options;
		const head = this.#chain?.head;
		const [roster, contributors] =
			head === undefined ? [[], []] : [rosterOf(head), listMembersWithRecords(head)];
		const known = {
			own: datasets.get(name)?.description,
			others: contributors.filter(({ peer }) => peer !== self),
			offersOf: (peer: PeerId) => this.offersOf(peer),
		};
		const required = Array.isArray(waitFor) ? waitFor.map((text) => peerNamed(roster, text)) : [];
		return resolveSchema(name, known, required);
	}

	async schema(request: SchemaRequest): Promise<SchemaView> {
		const { name } = request;
		const found = this.resolve(request);
		const { source, schema, publishers } = found;
		const described = publishers[0] && this.#machine.offersOf(publishers[0].peer)?.get(name);
		const dataset = this.#options.datasets.get(name) ?? {
			description: schema,
			columns: columnsOf(schema.features).map((column) => column.name),
			columnDescriptions: described && descriptionsIn(described),
		};
		return {
			name,
			source,
			publishers: [...publishers],
			...(source !== "own" && { note: describeSchemaSource(name, found) }),
			records: schema as unknown as JsonObject,
			columns: listColumns(dataset),
		};
	}

	attach(network: Membership["network"], federation: Membership["federation"]): void {
		const unsubscribe = [
			network.onMessage(CHANNEL, (from, _channel, { body }) => this.#receive(from, body)),
			network.onPeerChange((peer, isConnected) => {
				if (isConnected) this.#driver.step((nowMs) => this.#machine.linked(peer, nowMs));
			}),
		];
		this.#membership = { network, federation, unsubscribe };
		this.#publishOwn();
		this.charterChanged();
	}

	charterChanged(): void {
		const peers = this.#chain?.head.members.map(({ peer }) => peer) ?? [];
		const others = peers.filter((peer) => peer !== this.#options.self);
		this.#driver.step((nowMs) => this.#machine.membersChanged(others, nowMs));
	}

	detach(): void {
		for (const unsubscribe of this.#membership?.unsubscribe ?? []) unsubscribe();
		this.#membership = undefined;
		this.charterChanged();
	}

	async stop(): Promise<void> {
		await this.#driver.stop();
		this.detach();
	}

	get #chain(): CharterChain | undefined {
		return this.#membership?.federation.chain;
	}

	#own(): OfferList {
		return this.#options.publications.offersTo(this.#chain?.federationId);
	}

	#withdraw(name: string, actor: string | undefined): Promise<void> {
		return this.#options.publications.withdraw(name, actor, () => this.#publishOwn());
	}

	#publishOwn(): void {
		this.#driver.step(() => this.#machine.publish(encodeOffers(this.#own())));
	}

	#announce(peer: PeerId): void {
		this.#options.publish({
			type: "data.offers",
			data: { peer, message: "A member's list of published schemas was updated." },
		});
	}

	#receive(from: PeerId, body: Uint8Array): void {
		try {
			const message = decodeOfferMessage(body);
			// If the queue is full the message is dropped, and the next refresh repairs the loss.
			this.#driver.deliver(body.length, (nowMs) => this.#machine.receive(from, message, nowMs));
		} catch (error) {
			if (!(error instanceof AlthingError)) throw error;
			this.#onFault(from, error.code);
		}
	}

	#onFault(peer: PeerId, code: string): void {
		this.#membership?.network.reportFault(peer, code);
		this.#options.log.warn({ peer, code }, "a member sent an invalid message about its published schemas");
	}
}
