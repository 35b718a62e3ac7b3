/** The RPC service for compliance registers: processing statements, data subject requests and erasure. */

import { AlthingError } from "#crypto/error.ts";
import type { Statement } from "#src/audit/declarations/statement.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import type { AffectedJob } from "#src/compliance/registers/erasure.ts";
import type { RequestRecord } from "#src/compliance/registers/requests.ts";
import type { CallContext } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type {
	Erased,
	ErasureView,
	NewRequest,
	RegisterService,
	Retraining,
} from "../../api/compliance/registers.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { latestStatement, updateStatement } from "../../data/processingStatement.ts";
import { type CheckedRetraining, Erasures, type ErasuresOptions } from "./erasures.ts";
import { ErasureWarnings } from "./erasureWarnings.ts";
import { Requests } from "./requests.ts";
import { awaitingSecondPerson, requireSecondPerson } from "./secondPerson.ts";

export interface RegistersOptions extends ErasuresOptions {
	readonly policy?: { readonly retrainNeedsSecondPerson: boolean };
}

/**
 * An `actor` is the name of the caller's token. Methods throw `data.not_found` for a dataset that never
 * existed.
 */
export class Registers implements RegisterService {
	readonly #audit: AuditLog;
	readonly #requests: Requests;
	readonly #erasures: Erasures;
	readonly #warnings: ErasureWarnings;
	readonly #needsSecondPerson: boolean;
	/**
	 * Serializes changes. Each reads the log and then appends to it, so concurrent changes would see stale
	 * state.
	 */
	readonly #inTurn = oneAtATime();

	constructor(options: RegistersOptions) {
		this.#audit = options.store.audit;
		this.#requests = new Requests(this.#audit);
		this.#erasures = new Erasures(options);
		this.#warnings = new ErasureWarnings(options.store);
		this.#needsSecondPerson = options.policy?.retrainNeedsSecondPerson ?? false;
	}

	async statement(dataset: string): Promise<Statement> {
		await this.#requireKnown(dataset);
		return latestStatement(this.#audit, dataset);
	}

	/** Updates a dataset's statement. Omitted keys keep their values. */
	state(dataset: string, changes: Statement, actor: string): Promise<Statement> {
		return this.#inTurn(async () => {
			await this.#requireKnown(dataset);
			return updateStatement(this.#audit, dataset, changes, actor);
		});
	}

	requests(): Promise<RequestRecord[]> {
		return this.#requests.list();
	}

	async openRequest(request: NewRequest, actor: string): Promise<RequestRecord> {
		if (request.dataset !== undefined) await this.#requireKnown(request.dataset);
		return this.#requests.open(request, actor);
	}

	extendRequest(reference: string, actor: string): Promise<RequestRecord> {
		return this.#inTurn(() => this.#requests.extend(reference, actor));
	}

	closeRequest(answer: FactsOf<"request.closed">, actor: string): Promise<RequestRecord> {
		return this.#inTurn(() => this.#requests.close(answer, actor));
	}

	async affected(dataset: string): Promise<AffectedJob[]> {
		await this.#requireKnown(dataset);
		return this.#inTurn(() => this.#erasures.affected(dataset));
	}

	erasureWarnings(): Promise<ReadonlyMap<string, string>> {
		return this.#warnings.current();
	}

	async erasure(dataset: string): Promise<ErasureView> {
		await this.#requireKnown(dataset);
		const { retrainable, ...reach } = await this.#inTurn(() => this.#erasures.reach(dataset));

		const needsSecondPerson = this.#needsSecondPerson;
		const withRequest = async (job: string) => {
			const request = needsSecondPerson ? await awaitingSecondPerson(this.#audit, job) : undefined;
			return {
				job,
				requested: request && { by: request.actor ?? "", start: request.facts.start ?? "random" },
			};
		};
		return { ...reach, retrainable: await Promise.all(retrainable.map(withRequest)), needsSecondPerson };
	}

	async erase(
		dataset: string,
		reference: string | undefined,
		context: CallContext,
		shared = false,
	): Promise<Erased> {
		await this.#requireKnown(dataset);
		if (reference !== undefined) await this.#requests.requireOpen(reference);
		return this.#inTurn(() => this.#erasures.erase(dataset, reference, context, shared));
	}

	retrain(retraining: Retraining, context: CallContext): ReturnType<Erasures["retrain"]> {
		const authorize = async (checked: CheckedRetraining) => {
			if (this.#needsSecondPerson) await requireSecondPerson(this.#audit, checked, context.caller);
		};
		return this.#inTurn(() => this.#erasures.retrain(retraining, context, authorize));
	}

	async #requireKnown(dataset: string): Promise<void> {
		if ((await this.#audit.latest(1, { dataset })).length > 0) return;
		throw new AlthingError(
			"data.not_found",
			`The audit log has no dataset named ${dataset}. Run \`althing data ls\` to list datasets.`,
			{ name: dataset },
		);
	}
}
