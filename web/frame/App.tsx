/** The frame around every page. */
import { signal } from "@preact/signals";
import { useErrorBoundary, useLayoutEffect, useRef } from "preact/hooks";
import { Empty, Failure, Notice, Page, Sentence } from "../components/index.ts";
import { pageGroups } from "../pages/index.ts";
import { href, parseRoute, type Route } from "../route.ts";
import { RpcError } from "../rpc/error.ts";
import { connection, followWhileVisible } from "../rpc/events.ts";
import { may, session, tokenWarning, whySignedOut } from "../rpc/session.ts";
import type { SessionView } from "../rpc/types.ts";
import { Expiry } from "./Expiry.tsx";
import { Sidebar } from "./Sidebar.tsx";
import { SignedOut } from "./SignedOut.tsx";

const route = signal(parseRoute(location.hash));
addEventListener("hashchange", () => {
	route.value = parseRoute(location.hash);
});

export function App() {
	if (session.value !== undefined) return <SignedIn session={session.value} />;
	if (whySignedOut.value === undefined) return <Empty>Signing in…</Empty>;
	return <SignedOut reason={whySignedOut.value} />;
}

function SignedIn({ session }: { readonly session: SessionView }) {
	const main = useRef<HTMLElement>(null);
	const address = href([route.value.page, ...route.value.path]);
	const shown = useRef(address);
	useLayoutEffect(followWhileVisible, []);
	// Move the focus to the top of the new page, as a document load would.
	useLayoutEffect(() => {
		if (shown.current === address) return;
		shown.current = address;
		main.current?.focus();
		scrollTo(0, 0);
	}, [address]);
	return (
		<div class="frame">
			<Sidebar session={session} current={route.value.page} onSkip={() => main.current?.focus()} />
			<main ref={main} tabIndex={-1}>
				<div class="banners stack">
					{connection.value === "lost" && (
						<Notice tone="warning">Lost the connection to the node. This page may be out of date.</Notice>
					)}
					{tokenWarning.value && (
						<Notice tone="warning">
							<Sentence text={tokenWarning.value} />
						</Notice>
					)}
					<Expiry session={session} />
				</div>
				<CurrentPage key={address} {...route.value} />
			</main>
		</div>
	);
}

function CurrentPage(route: Route) {
	const [defect] = useErrorBoundary((error) => reportError(error));
	const entry = pageGroups.flatMap(({ pages }) => pages).find(({ path }) => path === route.page);
	if (entry === undefined) {
		return (
			<Page title="Not found">
				<Empty>There is no page at this address.</Empty>
			</Page>
		);
	}
	if (defect === undefined && may(entry.needs)) return <entry.view {...route} />;
	return (
		<Page title={entry.title}>
			{defect === undefined ? (
				<Empty>Your role cannot view this page.</Empty>
			) : (
				<Failure error={RpcError.from(defect)} />
			)}
		</Page>
	);
}
