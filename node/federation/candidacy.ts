/** Tracks how far this node's request to join has come. */
import { setTimeout as sleep } from "node:timers/promises";
import { AlthingError } from "../../crypto/error.ts";
import { parseTicket } from "../../protocols/federation/index.ts";
import { failureText } from "../network/diagnosis/failureText.ts";
import { TURNED_AWAY } from "../network/diagnosis/findings.ts";
import type { LinkFailure, PeerState } from "../network/port.ts";
import type { CandidacyReport } from "./candidacyReport.ts";
import { seatReport } from "./seatRequest.ts";

const RETRIED = "The node keeps the request and retries, even after a restart.";
const NEW_TICKET = "ask for a new ticket, and run `althing federation join`.";
const ERROR_CODES = {
	undelivered: "federation.unreachable",
	refused: "federation.refused",
	expired: "federation.ticket_expired",
};

export class Candidacy {
	/** Undefined for a restored node that asks for its former seat. */
	readonly ticket: string | undefined;
	readonly #requestId: () => string;
	readonly #peers: () => readonly PeerState[];
	readonly #answered = Promise.withResolvers<void>();
	#isDelivered = false;
	/** The reason that a member gave, which is untrusted text. */
	#refusal: string | undefined;

	/** @param peers returns the members that the ticket or the backup names */
	constructor(ticket: string | undefined, peers: () => readonly PeerState[], requestId = () => "") {
		this.ticket = ticket;
		this.#requestId = requestId;
		this.#peers = peers;
	}

	/** Records that a member answered the request, and returns whether that is news. */
	noteDelivery(): boolean {
		const isNews = !this.#isDelivered;
		this.#isDelivered = true;
		this.#answered.resolve();
		return isNews;
	}

	noteRefusal(refusal: string): void {
		this.#refusal = refusal;
		this.#answered.resolve();
	}

	get isRefused(): boolean {
		return this.#refusal !== undefined;
	}

	/** Whether another request may take this one's place. Members must not admit a request that was dropped. */
	get isReplaceable(): boolean {
		// The operator did not ask for the seat, and a node that is granted it after all takes it.
		if (this.ticket === undefined) return true;

		const { state } = this.report();
		return state === "undelivered" ? !this.#isLinked : state !== "delivered";
	}

	get #isLinked(): boolean {
		return this.#peers().some(({ connected }) => connected);
	}

	/**
	 * Resolves once a member has the request.
	 * @throws AlthingError `federation.unreachable` after `waitMs`, `federation.refused` or `federation.ticket_expired`
	 */
	async requireDelivery(waitMs: number): Promise<void> {
		await Promise.race([this.#answered.promise, sleep(waitMs, undefined, { ref: false })]);
		const { state } = this.report();
		if (state !== "delivered") throw this.error(ERROR_CODES[state]);
	}

	/** Returns the report as an error, with the facts `candidacy`, `failure` and, for a seat, `request`. */
	error(code: string): AlthingError {
		const { state, detail, remedy, failure } = this.report();
		const seat = this.ticket === undefined && { request: this.#requestId() };
		return new AlthingError(code, `${detail}. ${remedy}`, {
			candidacy: state,
			...(failure && { failure }),
			...seat,
		});
	}

	report(): CandidacyReport {
		if (this.ticket === undefined) {
			const request = {
				requestId: this.#requestId(),
				isDelivered: this.#isDelivered,
				refusal: this.#refusal,
			};
			return seatReport(request, this.#peers());
		}

		const { expiresAt } = parseTicket(this.ticket);
		if (this.#refusal !== undefined)
			return refusal(
				`a member refused this node's request to join, and answered ${JSON.stringify(this.#refusal)}`,
			);
		const failure = this.#isLinked
			? undefined
			: this.#peers().find((peer) => peer.failure !== undefined)?.failure;
		// Members drop a request without notice once its ticket is used or has expired.
		if (this.#isDelivered && failure?.reason === TURNED_AWAY.reason)
			return refusal(
				"the members have dropped this node's request to join, because its ticket has expired or another node has used it",
			);
		// A member that is linked reports the expiry itself, by its own clock.
		if (!this.#isLinked && Date.parse(expiresAt) < Date.now()) return this.#expiry(expiresAt, failure);
		if (!this.#isDelivered) {
			const why = failure === undefined ? "none has answered yet" : failureText(failure);
			const remedy = failure === undefined ? RETRIED : `${failure.advice} ${RETRIED}`;
			return {
				state: "undelivered",
				detail: `no member has received this node's request to join: ${why}`,
				remedy,
				failure,
			};
		}
		const detail = "this node has asked to join a federation and is waiting for its members' approval";
		if (failure === undefined)
			return { state: "delivered", detail, remedy: "Members approve with `althing federation approve`." };
		const lost = `${detail}, but has lost its connection to them: ${failureText(failure)}`;
		return { state: "delivered", detail: lost, remedy: failure.advice, failure };
	}

	#expiry(expiresAt: string, failure: LinkFailure | undefined): CandidacyReport {
		const detail = `this node's ticket expired at ${expiresAt}, and no member is connected`;
		const remedy = `Unless the members approved the request before then, ${NEW_TICKET}`;
		if (failure === undefined) return { state: "expired", detail, remedy };
		return {
			state: "expired",
			detail: `${detail}: ${failureText(failure)}`,
			remedy: `${failure.advice} ${remedy}`,
			failure,
		};
	}
}

function refusal(detail: string): CandidacyReport {
	return { state: "refused", detail, remedy: `To try again, ${NEW_TICKET}` };
}
