/** Connects the uses of the federation's key on a member node: signatures, decryptions and beacons. */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId, SigningKey } from "#crypto/primitives/identity.ts";
import type { CurrentKey, HeldRequest, Verdict } from "#protocols/threshold/requests/index.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type { JsonObject } from "../../api/common.ts";
import type {
	KeyUseView,
	OpeningRequest,
	OpeningService,
	OpeningView,
	SealedHeadingParameters,
} from "../../api/federation/decryption.ts";
import type { FederationSignature } from "../../api/federation/membership.ts";
import type { Federation } from "../../federation/federation.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Libp2pNetwork } from "../../network/libp2p/index.ts";
import type { Store } from "../../store/index.ts";
import { KeyBeacons } from "./beacons.ts";
import type { BeaconOccasion, JobBeacons } from "./jobBeacons.ts";
import { Openings } from "./openings.ts";
import type { ReleasedModel, StatementSubject } from "./released/statements.ts";
import { RequestDriver } from "./requestDriver.ts";
import { FederationSignatures, nameOf, storedSignature } from "./signatures.ts";
import { UseLog } from "./useLog.ts";

export interface KeyUsesOptions {
	/** The members' names from before a restore, by peer id. */
	readonly formerNames?: ReadonlyMap<PeerId, string>;
	readonly self: SigningKey;
	readonly key: () => CurrentKey | undefined;
	readonly autoApproveOpenings: boolean;
	/** Whether this node considers a job's beacon due. */
	readonly isDue: (occasion: BeaconOccasion) => boolean;
	readonly released: (jobId: string) => Promise<ReleasedModel | undefined>;
	readonly releasedJobs: (isWanted: (jobId: string) => boolean) => Promise<readonly string[]>;
	readonly store: Pick<Store, "collection" | "audit">;
	readonly log: Logger;
	readonly nowMs: () => number;
	readonly publish: (event: { type: string; data: JsonObject }) => void;
	readonly onError: (error: unknown) => void;
}

interface Opened {
	readonly driver: RequestDriver;
	readonly signatures: FederationSignatures;
	readonly openings: Openings;
	readonly beacons: KeyBeacons;
}

export class KeyUses implements OpeningService {
	readonly #options: KeyUsesOptions;
	readonly #log: UseLog;
	#opened: Opened | undefined;
	#organizationOf: (peer: PeerId) => string = (peer) => peer;

	constructor(options: KeyUsesOptions) {
		this.#options = options;
		this.#log = new UseLog(options.store);
	}

	/** Starts serving requests when this node becomes a member. */
	async open(network: Libp2pNetwork, federation: Federation): Promise<void> {
		const { chain } = federation;
		if (chain === undefined) return;
		const { self, key, autoApproveOpenings, publish, log, nowMs, onError } = this.#options;
		this.#organizationOf = (peer) => federation.organizations().get(peer) ?? peer;
		const openings = new Openings({
			self: self.peer,
			federationId: chain.federationId,
			key,
			autoApprove: autoApproveOpenings,
			uses: this.#log,
			organizationOf: this.#organizationOf,
			publish,
		});
		const signatures = new FederationSignatures({
			...this.#options,
			self: self.peer,
			chain: () => federation.chain ?? chain,
			uses: this.#log,
			onSigned: (subject, { signature, publicKey }) => {
				const message = `the federation signed ${nameOf(subject)}`;
				publish({ type: "federation.signed", data: { message, ...subject, signature, publicKey } });
			},
		});
		const beacons = new KeyBeacons({ ...this.#options, federationId: chain.federationId }, () => driver);
		const judges = { signature: signatures, opening: openings, value: beacons };
		const judge = async (request: HeldRequest): Promise<Verdict> => judges[request.use.kind].judge(request);
		const driver: RequestDriver = new RequestDriver({
			self,
			network,
			key,
			judge,
			onSigned: (statement, signature) => signatures.keep(statement, signature),
			onAsked: (request) => openings.announce(request),
			onWithdrawn: (asker, id) => {
				const message = `${this.#organizationOf(asker)} no longer needs approval for its decryption request`;
				publish({ type: "opening.withdrawn", data: { message, asker, id } });
			},
			onFault: (fault) => publish({ type: "keys.fault", data: { ...fault } }),
			log,
			nowMs,
			onError,
		});
		openings.start(driver);
		// Set this before any await, so that charter versions that arrive meanwhile are signed too.
		this.#opened = { driver, signatures, openings, beacons };
		beacons.keyChanged();
		await signatures.start(driver);
	}

	async stop(): Promise<void> {
		const opened = this.#opened;
		this.#opened = undefined;
		opened?.signatures.stop();
		opened?.openings.stop();
		await opened?.driver.stop();
	}

	/** Called when the key has a new epoch, or this node has received its share. */
	keyChanged(): void {
		this.#opened?.driver.keyChanged();
		this.#opened?.beacons.keyChanged();
	}

	charterChanged(version: number): void {
		// The version may have ended the key.
		this.keyChanged();
		this.#opened?.signatures.charterChanged(version);
	}

	/** Called when a job with several participants has finished its last round. */
	modelReleased(jobId: string): void {
		this.#opened?.signatures.modelReleased(jobId);
	}

	/** The beacons for the federation's jobs. Undefined while this node is not a member. */
	get beacons(): JobBeacons | undefined {
		return this.#opened?.beacons;
	}

	async signatureOf(subject: StatementSubject): Promise<FederationSignature | undefined> {
		return await storedSignature(this.#options.store, subject);
	}

	request(heading: SealedHeadingParameters, { caller }: CallContext): OpeningView {
		return this.#member.openings.request(heading, actorOf(caller));
	}

	withdraw({ request }: { request: string }): OpeningView {
		return this.#member.openings.withdraw(request);
	}

	list(): { own: OpeningView[]; waiting: OpeningRequest[] } {
		return this.#member.openings.list();
	}

	async approve({ request }: { request: string }, { caller }: CallContext): Promise<OpeningRequest> {
		return await this.#member.openings.approve(request, actorOf(caller));
	}

	reject({ request, reason }: { request: string; reason?: string | undefined }): OpeningRequest {
		return this.#member.openings.reject(request, reason ?? "an operator refused");
	}

	/** Lists the logged key uses. This also works after leaving the federation. */
	async log(): Promise<KeyUseView[]> {
		const uses = await this.#log.list();
		return uses.map((use) => ({
			...use,
			organization: this.#options.formerNames?.get(use.asker) ?? this.#organizationOf(use.asker),
		}));
	}

	get #member(): Opened {
		if (this.#opened !== undefined) return this.#opened;
		throw new AlthingError(
			"federation.none",
			"this node is not a member of a federation, so it has no threshold key",
		);
	}
}
