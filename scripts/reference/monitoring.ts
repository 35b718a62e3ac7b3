/** Tables of the node's metrics, its built-in alerts and the shipped Prometheus rules. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { Registry } from "prom-client";
import { parse } from "yaml";
import { RULES } from "../../node/api/operations/alertRules.ts";
import { declareLoad, declareMetrics } from "../../node/logging/metrics.ts";
import { STATE_METRICS } from "../../node/monitoring/stateMetrics.ts";
import { code, codes, sentence, table } from "./format.ts";

interface Metric {
	readonly name: string;
	readonly type: unknown;
	readonly help: string;
	readonly labelNames?: readonly string[];
}

interface PrometheusRule {
	readonly alert: string;
	readonly expr: string;
	readonly for?: string;
	readonly labels: { readonly severity: string };
}

export function metricTable(): string {
	const registry = new Registry();
	declareMetrics(registry);
	declareLoad(registry, () => ({ uses: [], queued: [] }));
	const metrics: Metric[] = [
		...registry.getMetricsAsArray(),
		...Object.entries(STATE_METRICS).map(([name, metric]) => ({
			...metric,
			name,
			type: name.endsWith("_total") ? "counter" : "gauge",
		})),
	];
	return table(
		["Metric", "Type", "Labels", "Description"],
		metrics
			.sort((a, b) => (a.name < b.name ? -1 : 1))
			.map(({ name, type, labelNames = [], help }) => [code(name), String(type), codes(labelNames), help]),
	);
}

export function alertTable(): string {
	return table(
		["Rule", "Severity", "Description"],
		Object.entries(RULES).map(([rule, { severity, summary }]) => [code(rule), severity, sentence(summary)]),
	);
}

export function prometheusRuleTable(): string {
	const file = join(import.meta.dirname, "../../configs/monitoring/rules.yaml");
	const { groups } = parse(readFileSync(file, "utf8")) as { groups: { rules: PrometheusRule[] }[] };
	return table(
		["Alert", "Severity", "Condition", "For"],
		groups
			.flatMap(({ rules }) => rules)
			.map((rule) => [code(rule.alert), rule.labels.severity, code(rule.expr.trim()), rule.for ?? ""]),
	);
}
