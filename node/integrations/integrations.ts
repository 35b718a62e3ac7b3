/** Runs the daemon's integrations. Each loads on demand, and its failure cannot stop the node. */

import { AlthingError } from "../../crypto/error.ts";
import type { NewEvent } from "../api/call.ts";
import type { Role } from "../api/common.ts";
import type { LocalRpc } from "../api/localRpc.ts";
import { RESTART_THE_NODE } from "../api/restartText.ts";
import type { NodeConfig } from "../config/schema.ts";
import type { Alerts } from "./alerts/alerts.ts";
import { startAlerts } from "./alerts/start.ts";
import type { IntegrationParts } from "./integration.ts";
import type { MlflowTracking } from "./mlflow/tracking.ts";

export interface Integrations {
	alerts(): Promise<Alerts>;
	stop(): Promise<void>;
	/** @throws AlthingError `mlflow.not_configured` */
	mlflow(): Promise<MlflowTracking>;
}

/** The admin RPC, as the daemon offers it to integrations. */
export interface IntegrationRpc {
	as(role: Role, signal: AbortSignal): LocalRpc;
	readonly events: { readonly newest: number; publish(event: NewEvent): void };
}

export function startIntegrations(
	config: NodeConfig,
	rpc: IntegrationRpc,
	node: Pick<IntegrationParts, "directory" | "connector" | "store" | "log">,
): Integrations {
	const stopping = new AbortController();
	const { signal } = stopping;
	const parts: IntegrationParts = {
		...node,
		signal,
		rpcAs: (role) => rpc.as(role, signal),
		publish: (event) => rpc.events.publish(event),
	};
	const running: Promise<void>[] = [];

	/** @param work resolves once the signal has aborted and it has stopped writing to the store */
	function run(integration: string, work: () => Promise<void>): void {
		const ended = work().catch((error: unknown) => {
			if (!signal.aborted) node.log.warn({ err: error, integration }, "an integration has stopped");
		});
		running.push(ended);
	}

	const activity = () => rpc.events.newest + node.store.audit.size;
	const alerts = startAlerts(config.alerts.routes, { ...parts, activity });
	run("alerts", alerts.run);

	const { mlflow } = config;
	const tracking =
		mlflow && import("./mlflow/tracking.ts").then(({ MlflowTracking }) => new MlflowTracking(mlflow, parts));
	if (tracking !== undefined) run("mlflow", async () => (await tracking).run());

	return {
		alerts: alerts.load,
		async mlflow() {
			if (tracking !== undefined) return tracking;
			throw new AlthingError(
				"mlflow.not_configured",
				`MLflow is not configured. Set mlflow.url in node.yaml and ${RESTART_THE_NODE}.`,
			);
		},
		async stop() {
			stopping.abort();
			await Promise.all(running);
		},
	};
}
