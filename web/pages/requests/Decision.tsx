/** Approves or refuses a request through the RPC method for its kind. */
import { signal } from "@preact/signals";
import { Confirm, Field } from "../../components/index.ts";
import { href, navigate } from "../../route.ts";
import { call } from "../../rpc/call.ts";
import { may } from "../../rpc/session.ts";
import type { ResultOf } from "../../rpc/types.ts";
import { Trial } from "./Trial.tsx";

export type Request = ResultOf<"inbox.show">;

interface Kind {
	readonly name: string;
	/** A description of the effect of approving. */
	readonly effect: string;
	/** A hint that says who will see the reason for a refusal. Absent if no reason is asked for. */
	readonly reasonHint?: string;
	readonly approve: (id: string) => Promise<unknown>;
	readonly refuse: (id: string, reason: string | undefined) => Promise<unknown>;
}

export const KINDS: Readonly<Record<Request["kind"], Kind>> = {
	job: {
		name: "Job",
		effect:
			"This organization will participate. You can stop the job later, but released results cannot be recalled.",
		reasonHint: "All members can see the reason.",
		approve: (job) => call("job.approve", { job }),
		refuse: (job, reason) => call("job.reject", { job, reason }),
	},
	continuation: {
		name: "Halted job",
		effect:
			"The job will continue despite the problem that halted it. Either a round’s aggregated sum was lost and another party may have seen it, or the job queries more keys than the yearly quota allows.",
		reasonHint:
			"The job ends permanently on this node. If this organization proposed the job, it ends at every organization.",
		approve: (job) => call("job.continue", { job }),
		refuse: (job, reason) => call("job.abort", { job, reason }),
	},
	charter: {
		name: "Charter",
		effect:
			"The charter change takes effect once enough members have approved it. An approval cannot be withdrawn.",
		reasonHint: "The reason is recorded in the audit log. Other members learn only that you refused.",
		approve: (requestId) => call("federation.approve", { requestId }),
		refuse: (requestId, reason) => call("federation.reject", { requestId, reason }),
	},
	opening: {
		name: "Decryption",
		effect: "This organization uses its key share to decrypt these files. This cannot be undone.",
		reasonHint: "The requesting organization can see the reason.",
		approve: (request) => call("opening.approve", { request }),
		refuse: (request, reason) => call("opening.reject", { request, reason }),
	},
	code: {
		name: "Code",
		effect:
			"This version of the code will be allowed to run in an isolated environment on the trainer's records, in this job and in later ones.",
		approve: (request) => call("trainer.approve", { request }),
		refuse: (request) => call("trainer.reject", { request }),
	},
};

/** The confirmation shown on the list, from which the decided request has disappeared. */
export const lastDecision = signal<string | undefined>(undefined);

export function Decision({ request }: { readonly request: Request }) {
	const { id, title, askedBy, summary, refusal, spec } = request;
	const kind = KINDS[request.kind];
	const newCode = request.kind === "job" ? request.code?.request : undefined;
	if (!may("job.approve"))
		return <span class="muted">Only a privacy officer or an admin can approve or refuse a request.</span>;
	function backToList(verb: string): void {
		lastDecision.value = `${verb}: ${title}`;
		navigate(href(["requests"]));
	}
	async function approve(): Promise<void> {
		if (newCode !== undefined) await KINDS.code.approve(newCode);
		await kind.approve(id);
		if (spec === undefined) backToList("Approved");
		else navigate(href(["jobs", id]));
	}
	return (
		<>
			{request.kind === "job" && refusal === undefined && spec?.followedBy === undefined && (
				<a class="button" href={href(["approvals", "new"], { job: id })}>
					Approve the project
				</a>
			)}
			<Confirm
				label="Refuse"
				kind="danger"
				title={`Refuse “${title}”?`}
				onConfirm={({ reason }) => kind.refuse(id, reason).then(() => backToList("Refused"))}
			>
				{kind.reasonHint && (
					<Field label="Reason" hint={`${kind.reasonHint} Do not name individuals.`}>
						<input name="reason" maxLength={500} required />
					</Field>
				)}
			</Confirm>
			{refusal === undefined && request.trial?.withheld && (
				<ApproveWithout job={id} without={request.trial.withheld} />
			)}
			<Confirm
				label="Approve"
				kind="primary"
				title={`Approve “${title}”?`}
				disabled={refusal !== undefined || request.needsFile === true}
				onConfirm={approve}
			>
				<p>
					<strong>{askedBy}</strong>: {summary}.
				</p>
				{request.trial && <Trial {...request.trial} />}
				<p>{kind.effect}</p>
				{newCode && <p>You also approve its code. {KINDS.code.effect}</p>}
			</Confirm>
		</>
	);
}

/** @param without a study's flagged analyses, from 0 */
function ApproveWithout({ job, without }: { readonly job: string; readonly without: number[] }) {
	const label = `Approve without ${without.length === 1 ? "analysis" : "analyses"} ${without.map((at) => at + 1).join(", ")}`;
	return (
		<Confirm
			label={label}
			verb="Approve the rest"
			title={`${label}?`}
			onConfirm={() => call("job.approve", { job, without }).then(() => navigate(href(["jobs", job])))}
		>
			<p>
				The analyses that you leave out will not run at any organization. The results of the other analyses
				cannot be recalled.
			</p>
		</Confirm>
	);
}
