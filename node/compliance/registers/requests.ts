/** Records data subject requests and their outcomes. They are stored only in the audit log. */

import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import { dayOf, deadlineOf } from "#src/compliance/registers/deadlines.ts";
import {
	type History,
	historyOf,
	REQUEST_TYPES,
	type RequestHistory,
} from "#src/compliance/registers/history.ts";
import { type RequestRecord, requestRecord, requestRecords } from "#src/compliance/registers/requests.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { NewRequest } from "../../api/compliance/registers.ts";

/** How far the earliest time zone is ahead of UTC. */
const AHEAD_MS = 14 * 3_600_000;

export class Requests {
	readonly #audit: AuditLog;

	constructor(audit: AuditLog) {
		this.#audit = audit;
	}

	/** @throws AlthingError `compliance.unknown_right`, `compliance.future_request` */
	async open(
		{ law, right, dataset, receivedOn = dayOf(now()) }: NewRequest,
		actor: string,
	): Promise<RequestRecord> {
		if (Date.parse(receivedOn) > Date.now() + AHEAD_MS)
			throw new AlthingError(
				"compliance.future_request",
				`${receivedOn} is in the future. Enter the date on which the request arrived.`,
			);
		const { dueOn } = deadlineOf(law, right, receivedOn);
		const facts = { reference: `R-${toHex(randomBytes(6))}`, law, right, receivedOn, dueOn };
		const received = await this.#audit.append({ type: "request.received", actor, dataset, facts });
		return requestRecord({ received }, now());
	}

	/**
	 * Extends a request's deadline as far as the law allows.
	 * @throws AlthingError `compliance.not_extendable`, and as {@link requireOpen}
	 */
	async extend(reference: string, actor: string): Promise<RequestRecord> {
		const request = await this.requireOpen(reference);
		const { law, right, receivedOn, dueOn } = request.received.facts;
		const { extendedTo } = deadlineOf(law, right, receivedOn);
		const refusal = (why: string) =>
			new AlthingError(
				"compliance.not_extendable",
				`The deadline for ${reference} cannot be extended: ${why}.`,
				{
					reference,
				},
			);
		if (extendedTo === undefined) throw refusal(`${law.toUpperCase()} has no extension for ${right}`);
		if (request.extended !== undefined) throw refusal("it has already been extended");
		if (dayOf(now()) > dueOn) throw refusal(`it passed on ${dueOn}`);
		const extended = await this.#audit.append({
			type: "request.extended",
			actor,
			dataset: request.received.dataset,
			facts: { reference, dueOn: extendedTo },
		});
		return requestRecord({ ...request, extended }, now());
	}

	/** @throws AlthingError as {@link requireOpen} */
	async close(facts: FactsOf<"request.closed">, actor: string): Promise<RequestRecord> {
		const request = await this.requireOpen(facts.reference);
		const closed = await this.#audit.append({
			type: "request.closed",
			actor,
			dataset: request.received.dataset,
			facts,
		});
		return requestRecord({ ...request, closed }, now());
	}

	async list(): Promise<RequestRecord[]> {
		return requestRecords(await this.#history(), now());
	}

	/** @throws AlthingError `compliance.request_not_found`, `compliance.already_closed` */
	async requireOpen(reference: string): Promise<RequestHistory> {
		const request = (await this.#history()).requests.get(reference);
		// The reference is not echoed, because the caller may have typed a person's name.
		if (request === undefined)
			throw new AlthingError(
				"compliance.request_not_found",
				"There is no request with this reference. Run `althing compliance request ls` to list requests.",
			);
		if (request.closed !== undefined)
			throw new AlthingError(
				"compliance.already_closed",
				`Request ${reference} was closed on ${dayOf(request.closed.time)}. Open a new one if the person asks again.`,
				{ reference },
			);
		return request;
	}

	#history(): Promise<History> {
		return historyOf(this.#audit.entries({ types: REQUEST_TYPES }));
	}
}

function now(): string {
	return new Date().toISOString();
}
