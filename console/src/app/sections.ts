import type { ComponentType } from "preact";
import type { IconName } from "../components";
import { ConnectPage } from "../pages/connect";

export interface Section {
  /** The first segment of the route. The page reads the rest with `useRoute`. */
  id: string;
  label: string;
  icon: IconName;
  Page: ComponentType;
  isOffered?: () => boolean;
}

/** In the order of the menu. The first section that is offered is the start page. */
export const SECTIONS: Section[] = [{ id: "connect", label: "Connect", icon: "plug", Page: ConnectPage }];
