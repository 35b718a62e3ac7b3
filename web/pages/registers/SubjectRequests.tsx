/** Data subject requests and their deadlines. No form here has a field in which a person could be named. */
import { useState } from "preact/hooks";
import { LAWS, type Law, REQUEST_OUTCOMES, type Right } from "#src/audit/declarations/laws.ts";
import { deadlineOf, rightsUnder } from "#src/compliance/registers/deadlines.ts";
import {
	type Column,
	Confirm,
	Field,
	Loaded,
	Notice,
	Section,
	Stat,
	Status,
	Table,
	type Tone,
} from "../../components/index.ts";
import { formatCount, formatDate, formatWords } from "../../format.ts";
import { href } from "../../route.ts";
import { useQuery } from "../../rpc/hooks.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { useKnownDatasets, WHEN_RECORDED } from "./entries.ts";
import { type Fields, Options, submit } from "./forms.tsx";
import { LABELS } from "./refusals.ts";

type Request = ResultOf<"request.open">;
interface Reporting {
	/** Tells the user what was recorded, and what to do next. */
	readonly report: (text: string) => void;
}

const TONES: Readonly<Record<Request["standing"], Tone>> = {
	open: "active",
	overdue: "bad",
	closed_in_time: "good",
	closed_late: "warning",
};

const COLUMNS: Column<Request>[] = [
	{
		title: "Request",
		value: ({ reference, right, law }) => `${reference} ${right} ${law}`,
		cell: ({ reference, right, law, provision }) => (
			<>
				<code class="nowrap">{reference}</code>
				<div>
					{formatWords(right)}{" "}
					<small class="muted">
						{law.toUpperCase()} {provision}
					</small>
				</div>
			</>
		),
	},
	{ title: "Dataset", value: ({ dataset }) => dataset, secondary: true },
	{ title: "Received", value: ({ receivedOn }) => receivedOn, secondary: true },
	{
		title: "Due",
		value: ({ dueOn }) => dueOn,
		cell: ({ dueOn, isExtended, standing }) => (
			<>
				<div>
					<time>{dueOn}</time> {isExtended && <small class="muted">extended</small>}
				</div>
				<Status tone={TONES[standing]}>{formatWords(standing)}</Status>
			</>
		),
	},
];
const OUTCOME: Column<Request> = {
	title: "Outcome",
	value: ({ outcome, closedOn }) => `${formatWords(outcome ?? "")} on ${closedOn}`,
};

export const isOpen = ({ closedOn }: Request) => closedOn === null;
export const useRequests = () => useQuery("request.list", {}, WHEN_RECORDED);

export function SubjectRequests() {
	const [done, report] = useState<string | undefined>(undefined);
	const actions = {
		title: "Actions",
		cell: (request: Request) => <Actions request={request} report={report} />,
	};
	return (
		<Loaded query={useRequests()}>
			{({ requests }) => (
				<>
					{done && <Notice tone="good">{done}</Notice>}
					<Section
						title="Open"
						description="Requests are sorted by deadline, earliest first. Deadlines are not adjusted for holidays."
						actions={may("request.open") && <Open report={report} />}
					>
						<Table
							label="Open requests"
							rows={requests.filter(isOpen)}
							rowKey={({ reference }) => reference}
							empty="No open requests."
							columns={may("request.close") ? [...COLUMNS, actions] : COLUMNS}
						/>
					</Section>
					<Section title="Closed">
						<Table
							label="Closed requests"
							rows={requests.filter((request) => !isOpen(request)).reverse()}
							rowKey={({ reference }) => reference}
							columns={[...COLUMNS, OUTCOME]}
						/>
					</Section>
				</>
			)}
		</Loaded>
	);
}

/** The overview's count of open requests, with the next deadline. */
export function OpenRequests() {
	const open = useRequests().data?.requests.filter(isOpen);
	const [next] = open ?? [];
	const deadline =
		next?.standing === "overdue" ? (
			<>
				<Status tone="bad">Overdue</Status> since <time>{next.dueOn}</time>
			</>
		) : (
			`next due on ${next?.dueOn}`
		);
	return (
		<Stat
			label="Open subject requests"
			href={href(["registers", "requests"])}
			value={formatCount(open?.length)}
			detail={next && deadline}
		/>
	);
}

function Open({ report }: Reporting) {
	async function open({ law, right, receivedOn, dataset }: Fields): Promise<void> {
		const given = { law: law as Law, right: right as Right, receivedOn, dataset: dataset || undefined };
		const { reference, dueOn } = await submit("request.open", given);
		report(`${reference} is due on ${dueOn}. Note this reference in your case file.`);
	}
	return (
		<Confirm
			label="Record a request"
			verb="Save"
			kind="primary"
			title="Record a subject request"
			onConfirm={open}
		>
			<p>
				The node assigns a reference and stores nothing about the person. Note in your own case file which
				person the reference belongs to.
			</p>
			<RequestFields />
		</Confirm>
	);
}

function RequestFields() {
	const [law, setLaw] = useState<Law>("gdpr");
	const { data: datasets = [] } = useKnownDatasets();
	return (
		<div class="fields">
			<Field label="Law">
				<select name="law" onChange={(event) => setLaw(event.currentTarget.value as Law)}>
					<Options values={LAWS} text={(one) => one.toUpperCase()} />
				</select>
			</Field>
			<Field label="Right">
				<select name="right" required>
					<Options values={rightsUnder(law)} none="Choose…" />
				</select>
			</Field>
			<Field label={LABELS.receivedOn} hint="The deadline is calculated from this date.">
				<input name="receivedOn" type="date" required defaultValue={formatDate(Date.now())} />
			</Field>
			<Field label="Dataset">
				<select name="dataset">
					<Options values={datasets.map(({ name }) => name)} none="Any or unknown" text={String} />
				</select>
			</Field>
		</div>
	);
}

function Actions({ request, report }: Reporting & { readonly request: Request }) {
	const { reference, law, right, receivedOn, dueOn, dataset, isExtended, standing } = request;
	const { extendedTo } = deadlineOf(law, right, receivedOn);
	async function extend(): Promise<void> {
		const extended = await submit("request.extend", { reference });
		report(
			`${reference} is now due on ${extended.dueOn}. Tell the person the reason for the extension by ${dueOn}.`,
		);
	}
	async function close({ outcome }: Fields): Promise<void> {
		await submit("request.close", { reference, outcome: outcome as NonNullable<Request["outcome"]> });
		report(`${reference} is closed.`);
	}
	return (
		<div class="row">
			{right === "erasure" && (
				<a
					class="button"
					href={href(["registers", "erasure", ...(dataset ? [dataset] : [])], { request: reference })}
				>
					Erasure
				</a>
			)}
			{extendedTo && !isExtended && standing === "open" && (
				<Confirm label="Extend" title={`Extend the deadline of ${reference}?`} onConfirm={extend}>
					<p>
						The deadline moves from {dueOn} to {extendedTo}. The law allows only one extension. You must tell
						the person the reason for it by {dueOn}.
					</p>
				</Confirm>
			)}
			<Confirm label="Close" verb="Close request" title={`Close ${reference}?`} onConfirm={close}>
				<p>This records that the request was answered today. It cannot be reopened.</p>
				<Field label="Outcome">
					<select name="outcome" required>
						<Options values={REQUEST_OUTCOMES} none="Choose…" />
					</select>
				</Field>
			</Confirm>
		</div>
	);
}
