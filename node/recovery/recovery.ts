/**
 * What follows a succession. Every member passes the limits on the former identity to the successor, and reports the
 * seat's jobs. The successor charges those that its backup lacks, and publishes its schemas once a person has unfrozen it.
 */
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { memberOf, predecessorIn, predecessorsOf } from "../../protocols/federation/index.ts";
import type { Seat } from "../../protocols/recovery/evidence.ts";
import type { Gaps } from "../../protocols/recovery/messages.ts";
import type { CallContext } from "../api/call.ts";
import type { Attribution, RecoveryService, RecoveryView } from "../api/data/recovery.ts";
import { NODE } from "../budget/budgets.ts";
import { extendRestoreFreeze, freezeRestored, restoreFreezeOf } from "../budget/restoreFreeze.ts";
import type { Offers } from "../data/offers/offers.ts";
import type { Federation } from "../federation/federation.ts";
import { charterWithHash } from "../federation/storedChain.ts";
import type { Network } from "../network/port.ts";
import type { Store } from "../store/index.ts";
import { MemberReports } from "./memberReports.ts";
import { MissedJobs, type MissedJobsParts } from "./missedJobs.ts";
import { describeGaps, listDeparted } from "./reportGaps.ts";
import { MISSED_JOBS_METHOD, Reporting } from "./reporting.ts";
import { attributeSpending, describeUnattributed } from "./unattributed.ts";

/** A member may not have adopted the succession yet, so the first retries come soon. */
const FIRST_RETRY_MS = 500;
const LONGEST_RETRY_MS = 60_000;

export interface RecoveryParts extends Omit<MissedJobsParts, "takenAtOf"> {
	readonly store: Pick<Store, "collection" | "audit" | "journal">;
	readonly offers: Pick<Offers, "suspended" | "resume">;
	readonly onError: (error: unknown) => void;
}

type Standing = Pick<Federation, "chain" | "candidacy" | "protocol">;

type Link = Pick<Network, "request" | "onRequest" | "onPeerChange" | "peers">;

/** The parts that only a restored node has. */
interface Restored {
	readonly takenAt: string;
	/** The charter's version at that time. */
	readonly charterVersion: number;
	readonly jobs: MissedJobs;
	readonly reports: MemberReports;
}

export class Recovery implements RecoveryService {
	readonly #parts: RecoveryParts;
	readonly #restored: Restored | undefined;
	readonly #reporting: Reporting;
	readonly #underWay = new Map<string, Promise<void>>();
	#federation: Standing | undefined;
	#link: { readonly network: Link; readonly ended: AbortController } | undefined;
	#retry: NodeJS.Timeout | undefined;
	#retryMs = FIRST_RETRY_MS;

	private constructor(parts: RecoveryParts, restored: Restored | undefined) {
		this.#parts = parts;
		this.#restored = restored;
		this.#reporting = new Reporting(parts.store, parts.onError);
	}

	static async open(parts: RecoveryParts): Promise<Recovery> {
		const restores = await Array.fromAsync(parts.store.audit.entries({ types: ["backup.restored"] }));
		const takenAt = restores.at(-1)?.facts.takenAt;
		if (takenAt === undefined) return new Recovery(parts, undefined);

		// A crash may have come between the opening of an account and its freeze.
		await extendRestoreFreeze(parts.budgets);

		const backups = new Map(restores.map(({ facts }) => [facts.formerPeer, facts.takenAt]));
		const jobs = await MissedJobs.open({ ...parts, takenAtOf: (former) => backups.get(former) ?? takenAt });
		const [charter] = await parts.store.audit.latest(1, {
			types: ["charter.changed"],
			to: restores.at(-1)?.index,
		});
		const charterVersion = charter?.facts.version ?? 0;
		return new Recovery(parts, {
			takenAt,
			charterVersion,
			jobs,
			reports: await MemberReports.open(parts.store),
		});
	}

	/** Call it before the node serves its operator. */
	async follow(federation: Standing): Promise<void> {
		this.#federation = federation;
		await this.#passOnLimits();
		await this.#freezeIfNothingIs();
		await this.#freezeUntilConfirmed();
	}

	/** Call it when the node is a member, before its jobs start. */
	async attach(network: Link, federation: Standing): Promise<void> {
		await this.follow(federation);

		const ended = new AbortController();
		const unsubscribes = [
			network.onRequest(MISSED_JOBS_METHOD, (from, packet) =>
				this.#reporting.answer(from, this.#seatOf(from), packet),
			),
			network.onPeerChange((_, isConnected) => isConnected && this.#advance()),
		];
		for (const unsubscribe of unsubscribes) ended.signal.addEventListener("abort", unsubscribe);
		this.#link = { network, ended };
		this.#advance();
	}

	charterChanged(): void {
		this.#passOnLimits().catch(this.#parts.onError);
		this.#advance();
	}

	detach(): void {
		clearTimeout(this.#retry);
		this.#link?.ended.abort();
		this.#link = undefined;
	}

	async stop(): Promise<void> {
		this.detach();
		await Promise.all([this.#reporting.stop(), ...this.#underWay.values()]);
	}

	async show(): Promise<RecoveryView> {
		const { budgets, offers } = this.#parts;
		const request = this.#seatRequest;
		const restored = this.#restored;
		const nothing = { frozen: [], members: [], jobs: [], unregistered: [], schemas: [] };
		const unattributed = describeUnattributed(
			budgets.ledger,
			restored?.jobs.listPriced() ?? [],
			this.#federation?.chain,
		);
		if (restored === undefined || !(request || this.#isSuccessor))
			return { stage: "none", ...nothing, ...unattributed };

		const members: RecoveryView["members"] = this.#reporters().map(({ peer, organization, gaps }) => ({
			peer,
			organization,
			reported: gaps !== undefined,
			remark: gaps === undefined ? this.#whyUnreported(peer) : describeGaps(gaps, restored.takenAt),
		}));
		if (!request && this.#isCollected) members.push(...this.#listDeparted(restored));
		return {
			stage: request ? "awaiting_seat" : this.#isCollected ? "collected" : "collecting",
			request,
			takenAt: restored.takenAt,
			frozen: this.#freezes().flatMap(({ id, isLifted }) => (isLifted ? [] : id)),
			members,
			jobs: restored.jobs.list(),
			unregistered: [...budgets.ledger.registrations.keys()].filter((name) =>
				budgets.missed.isUnclaimed(name),
			),
			schemas: offers.suspended(),
			...unattributed,
		};
	}

	async attribute(attribution: Attribution, context: CallContext): Promise<RecoveryView> {
		const jobs = this.#restored?.jobs.listPriced() ?? [];
		await attributeSpending(this.#parts.budgets, jobs, attribution, context);
		return this.show();
	}

	/** Charges the reported jobs that are not charged yet, as far as it can. */
	async chargeReported(): Promise<void> {
		const chain = this.#federation?.chain;
		if (chain === undefined || this.#link === undefined) return;
		await this.#restored?.jobs.charge((hash) => charterWithHash(chain, hash), this.#link.ended.signal);
	}

	/** Publishes the former identity's schemas, if a person has lifted the freeze. They may have been withdrawn since. */
	async resumeOffers(): Promise<void> {
		const { offers } = this.#parts;
		if (offers.suspended().length === 0 || !this.#isSuccessor) return;
		if (this.#freezes().some(({ isLifted }) => isLifted)) await offers.resume();
	}

	/** Each change takes effect before the first await, so that no job of a successor is judged without its limits. */
	async #passOnLimits(): Promise<void> {
		const { budgets } = this.#parts;
		const requests = this.#federation?.chain?.links.flatMap(({ charter }) => charter.changes) ?? [];
		const changes = requests.flatMap((request) => {
			const former = predecessorIn(request);
			const isNew = former !== undefined && budgets.ledger.seatOf(former) === former;
			return isNew ? budgets.change({ type: "succeed", former, successor: request.author }, NODE) : [];
		});
		await Promise.all(changes);
	}

	/** A backup from before the first dataset has no account, but the datasets that are added again must wait too. */
	async #freezeIfNothingIs(): Promise<void> {
		const { budgets } = this.#parts;
		if (this.#restored === undefined || this.#freezes().length > 0) return;
		const isMember = this.#seatRequest !== undefined || this.#isSuccessor;
		if (!isMember && budgets.ledger.accounts().length > 0) return;

		await budgets.openOrganization();
		await freezeRestored(budgets, this.#restored.takenAt);
	}

	/** Whoever unfroze before the succession had seen no report, and no shared job may run on that word. */
	async #freezeUntilConfirmed(): Promise<void> {
		const { budgets, store } = this.#parts;
		if (this.#restored === undefined || !this.#isSuccessor) return;
		if (!this.#freezes().some(({ isLifted }) => isLifted)) return;

		const [latest] = await store.audit.latest(1, { types: ["backup.restored", "backup.confirmed"] });
		if (latest?.type !== "backup.confirmed") await freezeRestored(budgets, this.#restored.takenAt);
	}

	/** Starts whatever is left to do, and looks again later. */
	#advance(): void {
		const [link, restored] = [this.#link, this.#restored];
		if (link === undefined || restored === undefined || !this.#isSuccessor) return;
		clearTimeout(this.#retry);
		this.#begin("offers", () => this.resumeOffers());
		if (this.#isCollected) return;

		const { network, ended } = link;
		const seat = this.#seatOf(this.#parts.self);
		this.#begin("charges", () => this.chargeReported());
		for (const { peer, gaps } of this.#reporters()) {
			if (gaps !== undefined || !this.#isConnected(peer)) continue;
			this.#begin(peer, async () => {
				await restored.reports.ask(peer, {
					network,
					seat,
					signal: ended.signal,
					take: (jobId, evidence) => restored.jobs.take(jobId, evidence, peer),
				});
				await this.chargeReported();
			});
		}

		this.#retry = setTimeout(() => this.#advance(), this.#retryMs).unref();
		this.#retryMs = Math.min(2 * this.#retryMs, LONGEST_RETRY_MS);
	}

	/** Starts some work, unless the same is under way. */
	#begin(name: string, work: () => Promise<void>): void {
		if (this.#underWay.has(name)) return;
		const done = work().catch(this.#parts.onError);
		this.#underWay.set(
			name,
			done.finally(() => this.#underWay.delete(name)),
		);
	}

	#seatOf(peer: PeerId): Seat {
		const chain = this.#federation?.chain;
		return { federationId: chain?.federationId ?? "", formers: chain ? predecessorsOf(chain, peer) : [] };
	}

	get #seatRequest(): RecoveryView["request"] {
		const { candidacy, protocol } = this.#federation ?? {};
		if (candidacy === undefined || candidacy.ticket !== undefined) return undefined;

		const { state, detail, remedy } = candidacy.report();
		return { id: protocol?.machine.joining ?? "", state, detail, remedy };
	}

	get #isSuccessor(): boolean {
		const { self } = this.#parts;
		return this.#federation?.chain?.hasMember(self) === true && this.#seatOf(self).formers.length > 0;
	}

	get #isCollected(): boolean {
		return this.#reporters().every(({ gaps }) => gaps) && this.#restored?.jobs.uncharged.length === 0;
	}

	/** Returns the other members, without those that joined after the succession. `gaps` is set once one has reported. */
	#reporters(): { peer: PeerId; organization: string; gaps: Gaps | undefined }[] {
		const { self, budgets } = this.#parts;
		const chain = this.#federation?.chain;
		const seatOf = (peer: PeerId) => budgets.ledger.seatOf(peer);
		const first = chain?.links.find(({ charter }) => memberOf(charter, self) !== undefined)?.charter;
		const seats = new Set(first?.members.map(({ peer }) => seatOf(peer)));
		const reports = new Map(
			[...(this.#restored?.reports.complete ?? [])].map(([peer, gaps]) => [seatOf(peer), gaps]),
		);
		return (chain?.head.members ?? [])
			.filter(({ peer }) => peer !== self && seats.has(peer))
			.map(({ peer, organization }) => ({ peer, organization, gaps: reports.get(peer) }));
	}

	/** Returns the members that may have shared a job after the backup, and have left without a report. */
	#listDeparted({ charterVersion, reports }: Restored): RecoveryView["members"] {
		const { self, budgets } = this.#parts;
		const charters = this.#federation?.chain?.links.map(({ charter }) => charter) ?? [];
		const accounted = [
			...(charters.at(-1)?.members.map(({ peer }) => peer) ?? []),
			...reports.complete.keys(),
		];
		return listDeparted(charters, { self, charterVersion, accounted }, (peer) => budgets.ledger.seatOf(peer));
	}

	#freezes(): { id: string; isLifted: boolean }[] {
		const { budgets } = this.#parts;
		return budgets.ledger.accounts().flatMap(({ id }) => {
			const freeze = restoreFreezeOf(budgets, id);
			return freeze === undefined ? [] : { id, isLifted: freeze.isLifted };
		});
	}

	#isConnected(member: PeerId): boolean {
		return this.#link?.network.peers().some(({ peer, connected }) => peer === member && connected) ?? false;
	}

	#whyUnreported(member: PeerId): string | undefined {
		return this.#isConnected(member) ? this.#restored?.reports.problems.get(member) : "It is not connected.";
	}
}
