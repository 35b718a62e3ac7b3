/** The Node page: disk, clock, worker load and health checks. */
import { useEffect, useState } from "preact/hooks";
import {
	Chart,
	Facts,
	Loaded,
	Meter,
	Page,
	Section,
	Sentence,
	Stat,
	Status,
	Table,
	Time,
} from "../../components/index.ts";
import {
	counted,
	formatBytes,
	formatDuration,
	formatNumber,
	formatPercent,
	formatWords,
} from "../../format.ts";
import { useQuery } from "../../rpc/hooks.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { type LoadSample, withSample } from "./load.ts";
import { formatOffset, useJobLinks } from "./parts.tsx";

type Resources = ResultOf<"node.resources">;
type NodeStatus = ResultOf<"node.status">;

/** The same unit that the doctor and the alerts use. */
const GiB = 2 ** 30;
const LIVE = { everyMs: 2_000 };
const TONES = { failed: "bad", warning: "warning", ok: "good" } as const;

export function NodePage() {
	const status = useQuery("node.status", {}, LIVE);
	const resources = useQuery("node.resources", {}, LIVE);
	return (
		<Page title="Node" description="Resources and health of this node.">
			<Loaded query={resources}>{(now) => <Headlines {...now} />}</Loaded>
			<Section title="Worker load" description="The charts show the load since you opened this page.">
				{resources.data && <LoadCharts now={resources.data} />}
				<Loaded query={status}>{(node) => <Work {...node} />}</Loaded>
			</Section>
			<Checks />
			<Section title="Identity">
				<Loaded query={status}>{(node) => <Identity {...node} />}</Loaded>
			</Section>
		</Page>
	);
}

function Headlines({ disk, clock, workers, process }: Resources) {
	const compared =
		clock.members.length === 0
			? "No member to compare with"
			: `Compared with ${counted(clock.members.length, "member")}`;
	return (
		<div class="stats">
			<Stat
				label="Workers busy"
				value={`${workers.runningTasks} of ${workers.threads}`}
				detail={`${counted(workers.waitingTasks, "task")} waiting`}
			/>
			<Stat
				label="Memory"
				value={formatBytes(process.residentBytes)}
				detail="Resident memory of all threads"
			/>
			<Stat
				label="Disk free"
				value={`${formatNumber(disk.freeBytes / GiB)} GiB`}
				detail={
					disk.state === "ok" ? (
						<Meter
							label="Disk used"
							value={disk.sizeBytes - disk.freeBytes}
							max={disk.sizeBytes}
							tone="active"
							text={`${formatPercent(1 - disk.freeBytes / disk.sizeBytes)} used`}
						/>
					) : (
						<Status tone={TONES[disk.state]}>Low on space</Status>
					)
				}
			/>
			<Stat
				label="Clock"
				value={formatOffset(clock.aheadMs)}
				detail={
					clock.state === "ok" ? (
						compared
					) : (
						<Status tone="warning">{clock.hasJumped ? "Clock jumped" : "Sync it with NTP"}</Status>
					)
				}
			/>
		</div>
	);
}

function LoadCharts({ now }: { readonly now: Resources }) {
	const [samples, setSamples] = useState<readonly LoadSample[]>([]);
	useEffect(() => setSamples((before) => withSample(before, now)), [now]);
	const valuesOf = (key: keyof LoadSample) =>
		samples.map((sample) => (samples.length > 1 ? sample[key] : null));
	const shared = {
		x: { label: "Time", values: samples.map(({ atMs }) => atMs), isTime: true },
		fromZero: true,
		empty: "Measuring…",
	};
	return (
		<div class="columns">
			<Chart
				{...shared}
				title="CPU"
				format={formatPercent}
				series={[{ label: "Share of one core", values: valuesOf("cores") }]}
			/>
			<Chart
				{...shared}
				title="Tasks"
				format={(tasks) => (Number.isInteger(tasks) ? `${tasks}` : "")}
				stepped
				series={[
					{ label: "Running", values: valuesOf("runningTasks") },
					{ label: "Waiting", values: valuesOf("waitingTasks") },
				]}
			/>
		</div>
	);
}

function Work({ work, queuedJobs }: NodeStatus) {
	const linkTo = useJobLinks();
	return (
		<>
			<Table
				label="Load by job"
				rows={work}
				rowKey={({ job }) => job}
				sort={{ by: "Thread time", descending: true }}
				filterable={false}
				pageSize={10}
				empty="No jobs are using the workers."
				columns={[
					{ title: "Job", cell: ({ job }) => linkTo(job) },
					{ title: "Pending tasks", numeric: true, value: (use) => use.outstanding },
					{
						title: "Thread time",
						numeric: true,
						value: (use) => use.threadSeconds,
						cell: (use) => formatDuration(use.threadSeconds),
					},
					{
						title: "Longest wait",
						numeric: true,
						value: (use) => use.longestWaitSeconds,
						cell: (use) => formatDuration(use.longestWaitSeconds),
					},
				]}
			/>
			{queuedJobs.length > 0 && <p>{counted(queuedJobs.length, "job is", "jobs are")} queued.</p>}
		</>
	);
}

function Checks() {
	const doctor = useQuery("node.doctor", {}, { on: ["peer.", "federation.", "audit."] });
	return (
		<Section
			title="Checks"
			description={<Sentence text="The results of `althing doctor`." />}
			actions={
				<button type="button" onClick={doctor.refetch}>
					Check again
				</button>
			}
		>
			<Loaded query={doctor}>
				{({ checks }) => (
					<Table
						label="Checks"
						rows={checks}
						rowKey={({ name, detail }) => name + detail}
						sort={{ by: "State" }}
						filterable={false}
						columns={[
							{
								title: "State",
								value: ({ state }) => Object.keys(TONES).indexOf(state),
								cell: ({ state }) => (
									<Status tone={TONES[state]}>{state === "ok" ? "OK" : formatWords(state)}</Status>
								),
							},
							{ title: "Check", secondary: true, value: ({ name }) => name },
							{
								title: "Finding",
								cell: ({ name, detail, remedy }) => (
									<div class="sentences">
										<strong class="phone-only">{name}: </strong>
										<Sentence text={detail} />
										{remedy && (
											<div class="muted">
												<Sentence text={remedy} />
											</div>
										)}
									</div>
								),
							},
						]}
					/>
				)}
			</Loaded>
		</Section>
	);
}

function Identity(node: NodeStatus) {
	const addresses = node.addresses.map((address) => (
		<div key={address}>
			<code>{address}</code>
		</div>
	));
	return (
		<Facts
			facts={{
				Organization: node.organization,
				Release: node.version,
				Commit: node.commit
					? `${node.commit.hash.slice(0, 12)}${node.commit.modified ? " with local changes" : ""}`
					: "Unknown",
				Started: <Time at={node.startedAt} />,
				"Training backend": node.backend,
				"Data directory": <code>{node.dataDirectory}</code>,
				"Peer id": <code>{node.peer}</code>,
				Addresses: addresses.length > 0 && addresses,
			}}
		/>
	);
}
