/** The Grafana dashboard, typed with Grafana's schema. `npm run docs` writes it to {@link GRAFANA_BOARD}. */
import * as grafana from "@grafana/schema";
import type { Options as BarOptions } from "@grafana/schema/dist/esm/raw/composable/bargauge/panelcfg/x/BarGaugePanelCfg_types.gen";
import type { Options as StatOptions } from "@grafana/schema/dist/esm/raw/composable/stat/panelcfg/x/StatPanelCfg_types.gen";
import type { Options as SeriesOptions } from "@grafana/schema/dist/esm/raw/composable/timeseries/panelcfg/x/TimeSeriesPanelCfg_types.gen";

export const GRAFANA_BOARD = "configs/monitoring/grafana.json";

const GRID_COLUMNS = 24;
const GiB = 2 ** 30;
const NODE = 'job="$job",instance="$instance"';
const datasource = { type: "prometheus", uid: "$datasource" };
const reduceOptions = { calcs: ["lastNotNull"] };

const of = (metric: string) => `${metric}{${NODE}}`;
const rate = (metric: string) => `rate(${of(metric)}[$__rate_interval])`;
const roundSeconds = (quantile: number) =>
	`histogram_quantile(${quantile}, sum by (le) (${rate("althing_round_duration_seconds_bucket")}))`;

/** PromQL queries, keyed by legend. */
type Queries = Record<string, string>;

function targets(queries: Queries, instant: boolean) {
	return Object.entries(queries).map(([legendFormat, expr], index) => {
		return { refId: String.fromCharCode(65 + index), expr, legendFormat, instant, range: !instant };
	});
}

/** @param from the value at which each further color begins */
function colours(base: string, from: Record<string, number> = {}): grafana.ThresholdsConfig {
	const steps = Object.entries(from).map(([color, value]) => ({ color, value }));
	return { mode: grafana.ThresholdsMode.Absolute, steps: [{ color: base, value: null }, ...steps] };
}

function stat(title: string, unit: string, expr: string, thresholds = colours("text")): grafana.Panel {
	return {
		type: "stat",
		title,
		targets: targets({ [title]: expr }, true),
		fieldConfig: { defaults: { unit, thresholds }, overrides: [] },
		options: { reduceOptions, graphMode: grafana.BigValueGraphMode.None } satisfies Partial<StatOptions>,
	};
}

function ratioBars(title: string, queries: Queries): grafana.Panel {
	const thresholds = colours("green", { orange: 0.8, red: 0.99 });
	return {
		type: "bargauge",
		title,
		targets: targets(queries, true),
		fieldConfig: { defaults: { unit: "percentunit", min: 0, max: 1, thresholds }, overrides: [] },
		options: {
			reduceOptions,
			orientation: grafana.VizOrientation.Horizontal,
			displayMode: grafana.BarGaugeDisplayMode.Basic,
		} satisfies Partial<BarOptions>,
	};
}

function series(title: string, unit: string, queries: Queries): grafana.Panel {
	const custom = { fillOpacity: 8, axisSoftMin: 0 } satisfies grafana.GraphFieldConfig;
	return {
		type: "timeseries",
		title,
		targets: targets(queries, false),
		fieldConfig: { defaults: { unit, custom }, overrides: [] },
		options: {
			tooltip: { mode: grafana.TooltipDisplayMode.Multi, sort: grafana.SortOrder.Descending },
		} satisfies Partial<SeriesOptions>,
	};
}

/** The top five are chosen at the end of the time range, so that the set of lines is stable. */
const MAX_USED = `topk(5, ${of("althing_budget_used_ratio")} @ end())`;

const ROWS: Record<string, grafana.Panel[]> = {
	Now: [
		stat(
			"Alerts firing",
			"none",
			`count(ALERTS{${NODE},alertstate="firing"}) or vector(0)`,
			colours("green", { red: 1 }),
		),
		stat(
			"Spare members for a round",
			"none",
			`${of("althing_federation_reachable_members")} - ${of("althing_federation_round_members")}`,
			colours("red", { orange: 0, green: 1 }),
		),
		stat("Jobs running", "none", of("althing_jobs_running")),
		stat(
			"Disk free",
			"bytes",
			of("althing_disk_free_bytes"),
			colours("red", { orange: GiB / 2, green: 5 * GiB }),
		),
		stat("Clock offset", "s", `abs(${of("althing_clock_offset_seconds")})`, colours("green", { red: 120 })),
		stat("Running for", "s", `time() - ${of("process_start_time_seconds")}`),
	],
	"Privacy budgets": [
		ratioBars("Most used budgets", {
			"{{account}}": `sort_desc(topk(10, ${of("althing_budget_used_ratio")}))`,
		}),
		series("Epsilon of the five most used", "none", {
			"{{account}} spent": `${of("althing_budget_spent_epsilon")} and ${MAX_USED}`,
			"{{account}} limit": `${of("althing_budget_limit_epsilon")} and ${MAX_USED}`,
		}),
		series("Accounts", "none", { "{{state}}": of("althing_budget_accounts") }),
	],
	Rounds: [
		series("Rounds a minute", "none", {
			"{{outcome}}": `60 * ${rate("althing_rounds_total")}`,
			retried: `60 * ${rate("althing_round_retries_total")}`,
		}),
		series("Duration of a round", "s", { median: roundSeconds(0.5), "95th percentile": roundSeconds(0.95) }),
		series("Jobs and worker tasks", "none", {
			"jobs running": of("althing_jobs_running"),
			"jobs queued": of("althing_jobs_queued"),
			"tasks {{state}}": of("althing_worker_tasks"),
		}),
	],
	Links: [
		series("Members", "none", {
			"in reach": of("althing_federation_reachable_members"),
			quorum: of("althing_federation_quorum_members"),
			"needed for a round": of("althing_federation_round_members"),
		}),
		series("Round-trip time", "s", { "{{organization}}": of("althing_peer_round_trip_seconds") }),
		series("Traffic of rounds", "Bps", { "{{direction}}": rate("althing_round_bytes_total") }),
	],
	"Audit log": [
		series("Entries not yet witnessed", "none", {
			entries: `${of("althing_audit_entries")} - ${of("althing_audit_witnessed_entries")}`,
		}),
		series("Events a minute", "none", { "{{type}}": `60 * ${rate("althing_audit_events_total")}` }),
	],
	Process: [
		series("Processor", "none", { cores: rate("process_cpu_seconds_total") }),
		series("Memory", "bytes", { resident: of("process_resident_memory_bytes") }),
		series("Event-loop delay", "s", { "99th percentile": of("nodejs_eventloop_lag_p99_seconds") }),
	],
};

function laidOut(): (grafana.Panel | grafana.RowPanel)[] {
	const panels: (grafana.Panel | grafana.RowPanel)[] = [];
	let y = 0;
	for (const [title, row] of Object.entries(ROWS)) {
		const gridPos = { x: 0, y, w: GRID_COLUMNS, h: 1 };
		panels.push({ id: panels.length + 1, type: "row", title, collapsed: false, panels: [], gridPos });
		const [w, h] = [GRID_COLUMNS / row.length, row[0]?.type === "stat" ? 4 : 8];
		for (const [index, panel] of row.entries())
			panels.push({ id: panels.length + 1, ...panel, datasource, gridPos: { x: index * w, y: y + 1, w, h } });
		y += 1 + h;
	}
	return panels;
}

function choice(name: string, label: string, selector: string): grafana.VariableModel {
	const refresh = grafana.VariableRefresh.onTimeRangeChanged;
	return { type: "query", name, label, datasource, refresh, query: `label_values(${selector}, ${name})` };
}

/** Returns the dashboard as JSON, for import or provisioning. */
export function grafanaBoard(): string {
	const board: grafana.Dashboard = {
		uid: "althing-node",
		title: "Althing node",
		tags: ["althing"],
		schemaVersion: 39,
		refresh: "30s",
		time: { from: "now-6h", to: "now" },
		graphTooltip: grafana.DashboardCursorSync.Crosshair,
		templating: {
			list: [
				{ type: "datasource", name: "datasource", label: "Data source", query: "prometheus" },
				choice("job", "Scrape job", "althing_build_info"),
				choice("instance", "Node", 'althing_build_info{job="$job"}'),
			],
		},
		panels: laidOut(),
	};
	return `${JSON.stringify(board, undefined, "\t")}\n`;
}
