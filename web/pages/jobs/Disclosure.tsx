/** A job's disclosure statement: what it reveals, to whom, and under which protection. */

import type { StatedDisclosure } from "../../../src/audit/statedDisclosure.ts";
import { type StatedUnit, unitText } from "../../../src/privacy/budget/unitText.ts";
import { Notice, Section, Status } from "../../components/index.ts";
import { EXACT_TEXT, formatNumber } from "../../format.ts";

type Props = { readonly disclosure: StatedDisclosure };

const sentence = (text: string) => text.charAt(0).toUpperCase() + text.slice(1);

export function Disclosure({ disclosure }: Props) {
	const { status } = disclosure;
	return (
		<Section
			title="What this job reveals"
			actions={<Status tone={status === "stable" ? "neutral" : "warning"}>{sentence(status)}</Status>}
		>
			<DisclosedItems disclosure={disclosure} />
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
	disclosure,
}: {
	readonly promise?: ({ readonly epsilon: number; readonly delta: number } & StatedUnit) | undefined;
	readonly disclosure?: StatedDisclosure | undefined;
}): string {
	if (disclosure?.items[0]?.protection === "exact") return sentence(disclosure.summary);
	return promise
		? `Epsilon ${formatNumber(promise.epsilon)}, delta ${formatNumber(promise.delta)} ${unitText(promise)}`
		: sentence(EXACT_TEXT);
}
