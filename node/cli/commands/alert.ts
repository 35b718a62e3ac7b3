/** `althing alert`: lists, resolves and tests alerts and their notification routes. */
import type { Command } from "commander";
import type { ResultOf } from "../../rpc/methods/index.ts";
import { exitCodes } from "../common/exitCodes.ts";
import type { Bind } from "../common/session.ts";
import { printable, table, timeText } from "../common/text.ts";

export function registerAlert(program: Command, bind: Bind): void {
	const alert = program.command("alert").description("manage alerts and notification routes");

	bind<{ resolved?: boolean }>(
		alert
			.command("list")
			.alias("ls")
			.description("list firing alerts and the state of each notification route")
			.option("--resolved", "include alerts resolved in the last 30 days"),
		async ({ client, out }, _, { resolved = false }) => {
			const list = await (await client()).call("alert.list", { resolved });
			out.result(list, () => listText(list, out.colors.bold));
		},
	);

	bind(
		alert.command("resolve <id>").description("mark an alert about an event, such as a crash, as resolved"),
		async ({ client, out }, [id = ""]) => {
			out.result(await (await client()).call("alert.resolve", { id }), () => `Resolved ${id}.`);
		},
	);

	bind(
		alert
			.command("test [route]")
			.description("send a test alert to one route or to all; exit code 1 if a delivery fails"),
		async ({ client, out }, [route]) => {
			const tested = await (await client()).call("alert.test", { route });
			out.result(tested, ({ routes }) =>
				routes
					.map(({ name, error }) => printable(`${name}: ${error ? `failed. ${error}` : "delivered"}`))
					.join("\n"),
			);
			return tested.routes.every(({ delivered }) => delivered) ? exitCodes.ok : exitCodes.failed;
		},
	);

	bind(
		alert.command("retry [route]").description("retry pending and undeliverable notifications now"),
		async ({ client, out }, [route]) => {
			out.result(await (await client()).call("alert.retry", { route }), ({ waiting }) =>
				waiting === 0
					? "No notifications are pending."
					: `Retrying ${waiting}. Run \`althing alert list\` to see the outcome.`,
			);
		},
	);
}

function listText({ alerts, routes }: ResultOf<"alert.list">, bold: (text: string) => string): string {
	const alertRows = alerts.map(({ id, severity, resolvedAt, firedAt, rule, subject }) => [
		id,
		resolvedAt ? "resolved" : severity,
		timeText(resolvedAt ?? firedAt),
		rule,
		subject,
	]);
	const advice = alerts
		.filter(({ state }) => state === "firing")
		.map(({ rule, summary, remedy }) => `${rule}: ${summary} ${remedy}`);
	const routeRows = routes.map(({ name, destination, waiting, undeliverable, lastDeliveredAt }) => [
		name,
		destination,
		waiting,
		undeliverable,
		lastDeliveredAt && timeText(lastDeliveredAt),
	]);
	return [
		table(["ID", "STATE", "SINCE", "RULE", "ABOUT"], alertRows, "No alerts.", bold),
		[...new Set(advice)].join("\n"),
		table(
			["ROUTE", "DESTINATION", "WAITING", "UNDELIVERABLE", "LAST DELIVERY"],
			routeRows,
			"No routes are configured, so alerts are not delivered. See docs/how-to/monitor.md.",
			bold,
		),
		routes.flatMap(({ name, lastError }) => (lastError ? printable(`${name}: ${lastError}`) : [])).join("\n"),
	]
		.filter((part) => part !== "")
		.join("\n\n");
}
