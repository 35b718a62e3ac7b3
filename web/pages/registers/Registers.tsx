/** The Registers page: what a privacy officer records. `#/registers/TAB` shows one register. */
import type { ComponentType } from "preact";
import { Empty, Page, Tabs } from "../../components/index.ts";
import { href, type Route } from "../../route.ts";
import { Agreements } from "./Agreements.tsx";
import { Erasure } from "./Erasure.tsx";
import { Organization } from "./Organization.tsx";
import { Processing } from "./Processing.tsx";
import { SubjectRequests } from "./SubjectRequests.tsx";

const TABS: readonly { tab: string; title: string; view: ComponentType<Route> }[] = [
	{ tab: "processing", title: "Purpose and legal basis", view: Processing },
	{ tab: "agreements", title: "Agreements", view: Agreements },
	{ tab: "requests", title: "Subject requests", view: SubjectRequests },
	{ tab: "erasure", title: "Erasure", view: Erasure },
	{ tab: "organization", title: "Organization", view: Organization },
];

export function Registers(route: Route) {
	const [name = "processing", ...path] = route.path;
	const current = TABS.find(({ tab }) => tab === name);
	const tabs = TABS.map(({ tab, title }) => ({
		title,
		href: href(["registers", tab]),
		isCurrent: tab === name,
	}));
	return (
		<Page
			title="Registers"
			description="Entries in these registers are permanent and visible to auditors. Never name an individual."
		>
			<Tabs label="Registers" tabs={tabs} />
			{current ? <current.view {...route} path={path} /> : <Empty>There is no such register.</Empty>}
		</Page>
	);
}
