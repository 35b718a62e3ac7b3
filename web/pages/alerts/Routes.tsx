/** Notification routes and their delivery status. */
import { useState } from "preact/hooks";
import { Failure, Notice, Section, Sentence, Status, Table, Time } from "../../components/index.ts";
import { call } from "../../rpc/call.ts";
import { useAction } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";

type AlertRoute = ResultOf<"alert.list">["routes"][number];

export function Routes({ routes }: { readonly routes: readonly AlertRoute[] }) {
	const [tested, setTested] = useState<ResultOf<"alert.test">["routes"]>([]);
	const test = useAction(async () => {
		setTested([]);
		setTested((await call("alert.test", {})).routes);
	});
	const retry = useAction(() => call("alert.retry", {}));
	const isOwed = routes.some(({ waiting, undeliverable }) => waiting + undeliverable > 0);
	const actions = routes.length > 0 && may("alert.test") && (
		<>
			{isOwed && (
				<button type="button" aria-disabled={retry.isBusy} onClick={() => retry.run()}>
					Retry now
				</button>
			)}
			<button type="button" aria-disabled={test.isBusy} onClick={() => test.run()}>
				Test all routes
			</button>
		</>
	);
	return (
		<Section title="Routes" actions={actions}>
			<Failure error={test.error ?? retry.error} />
			{tested.map(({ name, delivered, error }) => (
				<Notice key={name} tone={delivered ? "good" : "bad"}>
					The test notification {delivered ? "reached" : "did not reach"} {name}. {error}
				</Notice>
			))}
			<Table
				label="Routes"
				rows={routes}
				rowKey={({ name }) => name}
				empty={
					<Sentence text="No notification routes are configured. Add one under `alerts.routes` in node.yaml." />
				}
				columns={[
					{ title: "Route", value: ({ name }) => name },
					{
						title: "Destination",
						secondary: true,
						cell: ({ kind, destination }) => (
							<>
								{kind} <code class="muted">{destination}</code>
							</>
						),
					},
					{ title: "State", cell: (route) => <Delivery {...route} /> },
					{ title: "Waiting", numeric: true, secondary: true, value: ({ waiting }) => waiting },
					{
						title: "Undeliverable",
						numeric: true,
						secondary: true,
						value: ({ undeliverable }) => undeliverable,
					},
					{ title: "Last delivery", secondary: true, cell: (route) => <Time at={route.lastDeliveredAt} /> },
				]}
			/>
		</Section>
	);
}

function Delivery({ lastError, lastDeliveredAt, undeliverable }: AlertRoute) {
	if (lastError !== undefined)
		return (
			<>
				<Status tone="bad">Failing</Status>
				<div class="muted sentences">{lastError}</div>
			</>
		);
	if (undeliverable > 0) return <Status tone="warning">Needs a retry</Status>;
	return lastDeliveredAt ? (
		<Status tone="good">Delivering</Status>
	) : (
		<Status tone="neutral">Nothing sent yet</Status>
	);
}
