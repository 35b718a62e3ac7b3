/** The durable record of which datasets this organization has published. */

import { z } from "zod";
import { encodeOffers, type OfferList } from "#protocols/offers/offerList.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { oneAtATime } from "../../api/oneAtATime.ts";
import { defineCollection } from "../../store/collection.ts";
import type { Collection, Store } from "../../store/index.ts";
import type { Datasets } from "../datasets.ts";
import { describedSchemaOf } from "../registered.ts";

/** Consent covers one registration and one federation, so it does not pass to a dataset that reuses the name. */
const consentSchema = z.strictObject({
	addedAt: z.string(),
	federationId: z.string(),
	/** Set by a restore, because the consent may have been withdrawn after the backup. */
	isSuspended: z.literal(true).optional(),
});
type Consent = z.infer<typeof consentSchema>;
const PUBLICATIONS = defineCollection("publications", consentSchema, {
	subject: "Published schemas",
	advice:
		"They are published again once the node has regained its membership and you unfreeze its budgets. If the node joins as a new member, run `althing data publish`.",
	keepAs: (consent) => ({ ...consent, isSuspended: true as const }),
});

export class Publications {
	readonly #collection: Collection<Consent>;
	readonly #audit: AuditLog;
	readonly #datasets: Pick<Datasets, "get" | "require">;
	readonly #consents = new Map<string, Consent>();
	/** Concurrent changes could exceed the limits together. */
	readonly #inTurn = oneAtATime();

	private constructor(
		store: Pick<Store, "collection" | "audit">,
		datasets: Pick<Datasets, "get" | "require">,
	) {
		this.#collection = store.collection(PUBLICATIONS);
		this.#audit = store.audit;
		this.#datasets = datasets;
	}

	static async open(
		store: Pick<Store, "collection" | "audit">,
		datasets: Pick<Datasets, "get" | "require">,
	): Promise<Publications> {
		const opened = new Publications(store, datasets);
		for await (const [name, consent] of opened.#collection.entries()) opened.#consents.set(name, consent);
		// Completes a removal that a crash interrupted.
		for (const [name, { addedAt }] of opened.#consents)
			if (datasets.get(name)?.addedAt !== addedAt) await opened.withdraw(name, undefined);
		return opened;
	}

	offersTo(federationId: string | undefined): OfferList {
		return this.#offers(federationId, false);
	}

	/** Returns the datasets that the node had published before it was restored, and still has. */
	suspendedIn(federationId: string | undefined): string[] {
		return [...this.#offers(federationId, true).keys()];
	}

	#offers(federationId: string | undefined, areSuspended: boolean): OfferList {
		return new Map(
			[...this.#consents].flatMap(([name, consent]) => {
				const dataset = this.#datasets.get(name);
				const isOffered = dataset?.addedAt === consent.addedAt && consent.federationId === federationId;
				const isWanted = (consent.isSuspended === true) === areSuspended;
				return isOffered && isWanted ? [[name, describedSchemaOf(dataset)] as const] : [];
			}),
		);
	}

	/** @throws AlthingError `data.not_found`, `offers.past_limit` */
	add(name: string, federationId: string, actor: string | undefined): Promise<void> {
		return this.#inTurn(async () => {
			const dataset = this.#datasets.require(name);
			const { addedAt } = dataset;
			const offers = this.offersTo(federationId);
			if (offers.has(name)) return;
			// Refuses a list that the members would refuse.
			encodeOffers(new Map([...offers, [name, describedSchemaOf(dataset)]]));
			// Logged first, so that no schema leaves without an entry.
			await this.#audit.append({ type: "data.published", actor, dataset: name, facts: {} });
			await this.#collection.put(name, { addedAt, federationId });
			this.#consents.set(name, { addedAt, federationId });
		});
	}

	/** @param stopOffering runs once {@link offersTo} omits the dataset */
	withdraw(name: string, actor: string | undefined, stopOffering?: () => void): Promise<void> {
		return this.#inTurn(async () => {
			if (!this.#consents.has(name)) return;
			// Logged last, so that the log never calls a schema withdrawn while it is offered.
			await this.#collection.delete(name);
			this.#consents.delete(name);
			stopOffering?.();
			await this.#audit.append({ type: "data.unpublished", actor, dataset: name, facts: {} });
		});
	}
}
