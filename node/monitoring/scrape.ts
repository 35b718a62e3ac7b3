/** Reads a node's state when its metrics are scraped, so that unscraped metrics cost nothing. */
import { Counter, Gauge, type Registry } from "prom-client";
import type { NodeStatus, PeerView } from "../api/operations/node.ts";
import type { NodeResources } from "../api/operations/resources.ts";
import type { AuditProofs } from "../audit/proofs/auditProofs.ts";
import type { Budgets } from "../budget/budgets.ts";
import type { Store } from "../store/index.ts";
import { BudgetMeter } from "./budgetUse.ts";
import { EntryCounts } from "./entryCounts.ts";
import { type Reading, STATE_METRICS } from "./stateMetrics.ts";

interface ScrapedParts {
	readonly store: Store;
	readonly budgets: Budgets;
	readonly auditProofs: AuditProofs;
	readonly status: () => Promise<NodeStatus>;
	readonly resources: () => Promise<NodeResources>;
	readonly peers: () => PeerView[];
}

/** Declares {@link STATE_METRICS} in a registry; called once. */
export function declareState(registry: Registry, parts: ScrapedParts): void {
	const read = readerOf(parts);
	// A registry collects all its metrics together, so they share one reading. Overlapping scrapes share it
	// too.
	let reading: Promise<Reading> | undefined;
	for (const [name, { help, labelNames = [], samples }] of Object.entries(STATE_METRICS)) {
		const collect = async () => {
			reading ??= read().finally(() => {
				reading = undefined;
			});
			const found = samples(await reading);
			metric.reset();
			// A metric without labels is reset to 0, which is not the same as unknown.
			if (labelNames.length === 0) metric.remove();
			for (const [value, ...labels] of Array.isArray(found) ? found : [[found] as const])
				if (value !== undefined) metric.labels(...labels).inc(Number(value));
		};
		const options = { name, help, labelNames, collect, registers: [registry] };
		const metric: Counter | Gauge = name.endsWith("_total") ? new Counter(options) : new Gauge(options);
	}
}

function readerOf(parts: ScrapedParts): () => Promise<Reading> {
	const { store, budgets, auditProofs } = parts;
	const meter = new BudgetMeter(budgets.ledger);
	const counts = new EntryCounts(store.audit);
	return async () => {
		await counts.catchUp();
		return {
			counts,
			status: await parts.status(),
			resources: await parts.resources(),
			budgets: await meter.read(store.journal.lastSequence, budgets.time.trustedMs),
			peers: parts.peers(),
			witnessing: await auditProofs.witnesses(),
			lacksWitnesses: auditProofs.checkpoints.lacksWitnesses,
		};
	};
}
