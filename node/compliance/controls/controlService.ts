/**
 * The RPC service for compliance status, attestations and declarations. Declarations are stored only in the
 * audit log.
 */

import type { z } from "zod";
import { AlthingError } from "#crypto/error.ts";
import type { EntryType, FactsOf, NewEntry } from "#src/audit/entry.ts";
import type { Assessment, AttestationResult } from "#src/compliance/assessment.ts";
import {
	attestationNamed,
	excludable,
	prepareAttestation,
	standingOf,
} from "#src/compliance/attestations.ts";
import { memberNamed, resolvedScope } from "#src/compliance/evidence/names.ts";
import { actorOf, type CallContext } from "../../api/call.ts";
import type * as schemas from "../../api/compliance/controls.ts";
import type { ControlService } from "../../api/compliance/controls.ts";
import { noSuchEntry } from "../../store/auditLog/journalLog.ts";
import { Monitor } from "./monitor.ts";
import type { ControlParts } from "./parts.ts";
import { pageOfRecords } from "./recordPages.ts";

type Call = Pick<CallContext, "caller" | "signal">;
type Declared = z.infer<typeof schemas.declared>;

export class LocalControlService implements ControlService {
	readonly monitor: Monitor;
	readonly #store: ControlParts["store"];

	private constructor(store: ControlParts["store"], monitor: Monitor) {
		this.monitor = monitor;
		this.#store = store;
	}

	static async open(parts: ControlParts, stopping: AbortSignal): Promise<LocalControlService> {
		return new LocalControlService(parts.store, await Monitor.open(parts, stopping));
	}

	/** @throws AlthingError `compliance.scope_not_found`, `compliance.bad_period` */
	async status(
		{ laws, observe = true, ...scope }: z.infer<typeof schemas.liveStatusRequest>,
		{ signal }: Call,
	): Promise<Assessment> {
		await this.monitor.refresh(observe);
		return this.monitor.assess(laws, resolvedScope(this.monitor.evidence, scope), signal);
	}

	/** @throws AlthingError as {@link prepareAttestation} */
	async attest(given: z.infer<typeof schemas.attestRequest>, call: Call): Promise<AttestationResult> {
		await this.#declare({ type: "attestation.filed", facts: prepareAttestation(given, Date.now()) }, call);
		return standingOf(this.monitor.evidence, attestationNamed(given.attestation));
	}

	/**
	 * Withdraws a valid attestation.
	 * @throws AlthingError `compliance.attestation_not_found`
	 */
	async withdraw({ attestation }: { attestation: string }, call: Call): Promise<AttestationResult> {
		const asked = attestationNamed(attestation);
		await this.monitor.refresh(false);
		const { id, standing } = standingOf(this.monitor.evidence, asked);
		if (standing !== "valid")
			throw new AlthingError(
				"compliance.attestation_not_found",
				`${id} is ${standing}, so there is nothing to withdraw.`,
				{ attestation: id },
			);
		await this.#declare({ type: "attestation.withdrawn", facts: { attestation: id } }, call);
		return standingOf(this.monitor.evidence, asked);
	}

	profile(facts: FactsOf<"compliance.profile">, call: Call): Promise<Declared> {
		return this.#declare({ type: "compliance.profile", facts }, call);
	}

	/** @throws AlthingError as {@link excludable} */
	async applicability(given: FactsOf<"compliance.applicability">, call: Call): Promise<Declared> {
		const facts = { ...given, subject: excludable(given.subject) };
		return this.#declare({ type: "compliance.applicability", facts }, call);
	}

	/** @throws AlthingError `compliance.member_not_found`, `compliance.bad_expiry` */
	async agreement(
		{ member, ...terms }: z.infer<typeof schemas.agreementRequest>,
		call: Call,
	): Promise<Declared> {
		if (Date.parse(terms.expiresAt) <= Date.parse(terms.validFrom))
			throw new AlthingError(
				"compliance.bad_expiry",
				"The agreement would end before it begins. Check both times.",
			);
		await this.monitor.refresh(false);
		const facts = { ...terms, peer: memberNamed(this.monitor.evidence, member) };
		return this.#declare({ type: "compliance.agreement", facts }, call);
	}

	/**
	 * Records a review of past alarms.
	 * @throws AlthingError `audit.not_found` if `through` is beyond the end of the log
	 */
	async review(facts: FactsOf<"compliance.reviewed">, call: Call): Promise<Declared> {
		const { size } = this.#store.audit;
		if (facts.through >= size) throw noSuchEntry(facts.through, size);
		return this.#declare({ type: "compliance.reviewed", facts }, call);
	}

	async records(asked: z.infer<typeof schemas.recordsRequest>): Promise<z.infer<typeof schemas.recordPage>> {
		if (asked.kind === "compliance") await this.monitor.refresh(false);
		return pageOfRecords(this.#store, asked);
	}

	async #declare(entry: NewEntry, { caller }: Call): Promise<Declared> {
		const { index } = await this.#store.audit.append<EntryType>({ ...entry, actor: actorOf(caller) });
		await this.monitor.refresh(false);
		return { entry: index };
	}
}
