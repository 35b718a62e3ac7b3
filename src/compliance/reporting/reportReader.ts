/** Builds a report from a log's leaves in one pass. The node and the offline verifier share this code. */
import { toHex } from "#crypto/encoding/cbor.ts";
import { AlthingError } from "#crypto/error.ts";
import { leafHash } from "#crypto/primitives/merkle.ts";
import { decodeEntry } from "../../audit/entry.ts";
import { Frontier } from "../../audit/tree/frontier.ts";
import { assessEvidence } from "../assess.ts";
import type { LogIntegrity } from "../assessment.ts";
import { Evidence } from "../evidence/evidence.ts";
import { History } from "../registers/history.ts";
import { canonicalRecipe, type Recipe } from "./recipe.ts";
import { type Report, reportOf } from "./report.ts";

/** The recipe fields that the caller chooses. The rest are derived from the leaves. */
export type ReportOrder = Omit<Recipe, "logSize" | "root">;

export class ReportReader {
	readonly #order: ReportOrder;
	readonly #tree = new Frontier();
	readonly #evidence: Evidence;
	readonly #history: History;

	constructor(order: ReportOrder) {
		this.#order = order;
		this.#evidence = new Evidence(order.scope);
		this.#history = new History(order.scope);
	}

	/**
	 * Adds the next leaf, in order from index 0.
	 * @throws AlthingError `audit.bad_entry`
	 */
	add(leaf: Uint8Array): void {
		const entry = decodeEntry(leaf);
		this.#tree.append(leafHash(leaf));
		this.#evidence.add(entry);
		this.#history.add(entry);
	}

	/** @throws AlthingError `compliance.empty_period` */
	report(integrity: LogIntegrity): Report {
		if (this.#evidence.period === undefined)
			throw new AlthingError(
				"compliance.empty_period",
				"The log has no entry in this period. Check --from and --to, which are in UTC.",
			);
		const { size, root } = this.#tree.head();
		const recipe = canonicalRecipe({ ...this.#order, logSize: size, root: toHex(root) });
		const { laws, scope } = recipe;
		const assessment = assessEvidence(this.#evidence, { laws, scope, integrity });
		return reportOf(recipe, this.#history, assessment);
	}
}
