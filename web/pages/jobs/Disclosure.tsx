/** A job's disclosure statement: what it reveals, to whom, and under which protection. */

import type { DisclosureCorrection } from "../../../src/audit/disclosureCorrection.ts";
import type { StatedDisclosure } from "../../../src/audit/statedDisclosure.ts";
import { type StatedUnit, unitText } from "../../../src/privacy/budget/unitText.ts";
import { Notice, Section, Status } from "../../components/index.ts";
import { EXACT_TEXT, formatNumber } from "../../format.ts";

type Props = { readonly disclosure: StatedDisclosure };

const sentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

export function Disclosure({
	disclosure,
	correction,
}: Props & { readonly correction?: DisclosureCorrection | undefined }) {
	const { status } = disclosure;
	return (
		<Section
			title="What this job reveals"
			actions={<Status tone={status === "stable" ? "neutral" : "warning"}>{sentence(status)}</Status>}
		>
			<DisclosedItems disclosure={disclosure} />
			{correction && (
				<div class="disclosed exact">
					<h3>Correction</h3>
					<p>{correction.message}</p>
					<ul>
						{correction.changes.map((change) => (
							<li key={change}>{change}</li>
						))}
					</ul>
				</div>
			)}
		</Section>
	);
}

export function DisclosedItems({ disclosure }: Props) {
	const { items, statusReason, keysQueriedText: keys } = disclosure;
	return (
		<div class="stack">
			{keys && <Notice tone="warning">{keys}</Notice>}
			{[...new Set(items.map(({ protectionText }) => protectionText))].map((protection) => {
				const group = items.filter(({ protectionText }) => protectionText === protection);
				return (
					<div key={protection} class={`disclosed ${group[0]?.protection === "exact" ? "exact" : ""}`}>
						<h3>{sentence(protection)}</h3>
						<ul>
							{group.map(({ id, what, details, to, assumes }) => (
								<li key={id}>
									{sentence(what)}
									{details && (
										<ol>
											{details.map((detail) => (
												<li key={detail}>{sentence(detail)}</li>
											))}
										</ol>
									)}
									<small class="muted">
										To {to}.{assumes.length > 0 && ` Assumes ${assumes.join("; ")}.`}
									</small>
								</li>
							))}
						</ul>
					</div>
				);
			})}
			{statusReason && <p class="muted">Experimental: {statusReason}</p>}
		</div>
	);
}

/** A job's privacy in one line. It names exact disclosures before any epsilon. */
export function privacyText({
	promise,
	disclosure: approved,
	disclosureCorrection,
}: {
	readonly promise?: ({ readonly epsilon: number; readonly delta: number } & StatedUnit) | undefined;
	readonly disclosure?: StatedDisclosure | undefined;
	readonly disclosureCorrection?: DisclosureCorrection | undefined;
}): string {
	// One line must not sound milder than either statement.
	const disclosure = approved?.items[0]?.protection === "exact" ? approved : disclosureCorrection?.disclosure;
	if (disclosure?.items[0]?.protection === "exact") return sentence(disclosure.summary);
	return promise
		? `Epsilon ${formatNumber(promise.epsilon)}, delta ${formatNumber(promise.delta)} ${unitText(promise)}`
		: sentence(EXACT_TEXT);
}
