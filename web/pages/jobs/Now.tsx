/** A job's live status: who is in the current round, and whom the job is waiting for and why. */
import { distinctName } from "#src/audit/memberNames.ts";
import { Loaded, Notice, Section, Sentence, Status, Table } from "../../components/index.ts";
import { formatDuration, formatState, formatWords } from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";

/** A member's response to a step emits no event, so the status is polled. */
const EVERY_MS = 1000;

export function Now({ job }: { readonly job: string }) {
	const status = useQuery(
		"job.status",
		{ job },
		{ on: ["job.state", "job.response"], job, everyMs: EVERY_MS },
	);
	const { round, seconds } = status.data?.now ?? {};
	const certifies = round !== undefined && round > status.data!.round;
	return (
		<Section
			title={
				round === undefined
					? "Current status"
					: `Currently in round ${round + 1}${certifies ? `, which also certifies round ${round}` : ""}`
			}
			actions={seconds !== undefined && <span class="muted">for {formatDuration(seconds)}</span>}
		>
			<Loaded query={status}>
				{({ now, reason }) =>
					now === undefined ? (
						<p>The job is not active on this node{reason && `: ${reason}`}.</p>
					) : (
						<>
							<p class="job-now">
								<Sentence text={now.message} />
							</p>
							{reason && !now.message.includes(reason) && <Notice tone="warning">{reason}</Notice>}
							<Table
								label="Member status"
								rows={now.members}
								rowKey={({ peer }) => peer}
								pageSize={10}
								sort={{ by: "Organization" }}
								columns={[
									{ title: "Organization", value: (one) => distinctName(now.members, one.peer) },
									{
										title: "Status",
										value: (one) =>
											`${formatState(one.part)}${one.peer === now.coordinator ? ", coordinator" : ""}`,
									},
									{
										title: "Connection",
										secondary: true,
										value: (one) => Number(one.connected),
										cell: (one) => (one.connected ? "Connected" : <Status tone="bad">Unreachable</Status>),
									},
									{
										title: "Pending step",
										value: (one) => Number(!one.awaited),
										cell: (one) =>
											one.awaited ? (
												<Status tone={one.connected ? "active" : "warning"}>{formatWords(now.step)}</Status>
											) : undefined,
									},
								]}
							/>
						</>
					)
				}
			</Loaded>
		</Section>
	);
}
