/** The charges that nobody has attributed, and what they would be in each account that they may belong to. */
import type { Account } from "./account.ts";
import { nameCopy, splitOfMissedJob, type Unattributed } from "./attribution.ts";
import type { Charge, ChargeBook } from "./charges.ts";
import { deliveriesOf, isChargedTo } from "./deliveries.ts";
import type { AccountTree } from "./tree.ts";

/** An unattributed charge, and the same charge in a dataset's account. The copy keeps its place, and so its period. */
export interface SupposedMove {
	readonly original: Charge;
	readonly copy: Charge;
}

export class UnattributedCharges {
	readonly #tree: AccountTree;
	readonly #charges: () => ChargeBook;

	constructor(tree: AccountTree, charges: () => ChargeBook) {
		this.#tree = tree;
		this.#charges = charges;
	}

	get isEmpty(): boolean {
		return this.#tree.unattributed.length === 0;
	}

	/** Returns the charges of some unattributed spending, without their copies for later deliveries. */
	select({ account, jobId }: Pick<Unattributed, "account" | "jobId">): Charge[] {
		return this.#charges().missed.filter(
			({ record }) =>
				record.dataset === account && (jobId ?? record.jobId) === record.jobId && isChargedTo(record, 1),
		);
	}

	/** Returns the datasets' accounts that an account covers, apart from those that only hold missed jobs. */
	findCandidates(account: Account): Account[] {
		return this.#tree.datasetsUnder(account).filter(({ id }) => !this.#tree.isPlaceholder(id));
	}

	/** Returns what attributing everything to a dataset's account would add to it. */
	supposeIn(candidate: Account): SupposedMove[] {
		const { id: dataset } = candidate;
		const originals = new Set(this.#tree.unattributed.flatMap((spending) => this.select(spending)));

		return [...originals].flatMap((original) => {
			const { record } = original;
			const chargeId = nameCopy(record.chargeId, dataset);
			if (record.dataset === dataset || this.#charges().get(chargeId) !== undefined) return [];

			const changes = { dataset, chargeId, dealing: splitOfMissedJob(record.jobId) };
			const deliveries = candidate.deliveries && deliveriesOf(candidate);
			return { original, copy: { ...original, record: { ...record, ...changes, deliveries } } };
		});
	}

	/** Returns the copies that a dataset's account counts. Any other account has none. */
	listCopies(account: Account): Charge[] {
		if (this.isEmpty || account.kind !== "dataset" || this.#tree.isPlaceholder(account.id)) return [];
		return this.supposeIn(account).map(({ copy }) => copy);
	}
}
