/** The first page: what waits for somebody, and what is under way. */
import { Facts, Loaded, Page } from "../../components/index.ts";
import { useQuery } from "../../rpc/hooks.ts";

export function Overview() {
	const status = useQuery("node.status", {}, { on: ["job.state", "peer."] });
	return (
		<Page title="Overview">
			<Loaded query={status}>{(node) => <Facts facts={{ Organization: node.organization }} />}</Loaded>
		</Page>
	);
}
