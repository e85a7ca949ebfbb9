//! Commands: requests to change the state, proposed through Raft. One log entry carries one command.
//!
//! Each command is one line in `commands!`: its tag, which is part of the stored format and never
//! reused, and the type that holds its fields. That type's [`Rule`] defines who may send it, what it
//! touches and what it does. The node that received the request generates ids, encrypted values and
//! hashes before proposing.
//!
//! Fields that are added to a command later are optional, and go in its `extra` struct. In `commands!`,
//! that struct's type follows the command's name. While no optional field is set, the encoding is
//! unchanged. Otherwise `extra` is appended, and the format version goes up by the number of optional
//! fields up to and including the last one that is set. An older release can thus tell that it cannot
//! read the command.

pub use crate::access_code::command::{AccessCodesAdd, AccessCodesRevoke};
pub use crate::acme::command::{AcmeReport, CertificateRenew};
pub use crate::address::command::{AddressAdd, AddressRemove, AddressUpdate, CountriesFill};
pub use crate::alarm::command::AlarmReport;
pub use crate::api_key::command::{ApiKeyCreate, ApiKeyRevoke};
pub use crate::audit::command::{
    AddressExport, AddressExportExtra, AutomaticChange, ClusterChange, ClusterRequest, OrderReveal,
    UserReveal,
};
pub use crate::audit::command::{OrdersReveal, OrdersSearch};
pub use crate::cluster::command::{FeatureLevelRaise, RaiseExtra};
pub use crate::connection::command::{ConnectionRemove, ConnectionSet};
pub use crate::digest::command::DigestSend;
use crate::draft::Draft;
pub use crate::draw::command::DrawThrow;
pub use crate::effect::command::{Attempt, EffectReport, MailResend};
pub use crate::email_code::command::{EmailCodeConfirm, EmailCodeRequest};
pub use crate::extension::command::{ExtensionTarget, OrderExtend, OutageEnd};
pub use crate::image::command::{ImageAdd, ImageChunkPut, ImageRemove};
pub use crate::image::command::{ImageResize, ImageShrink, ResizeStep};
pub use crate::invitation::command::{InvitationCreate, InvitationRedeem, InvitationRevoke};
use crate::journal::receipt::ReceiptKey;
pub use crate::journal::response::ResponseStore;
pub use crate::kernel::actor::{Actor, Permission, Role, Scopes};
use crate::kernel::extra::OptionalFields as _;
use crate::kernel::value::Sealed;
use crate::kernel::version::{Decoder, Encoder, Level, Versioned};
pub use crate::keyring::command::{
    ClusterKeyAdd, ClusterKeysStep, KeyCopyConfirm, KeyringCreate, MasterCheck,
    MasterVersionActivate, MasterVersionAdd, MasterVersionRetire, RekeyedUser, UsersRekey,
};
pub use crate::mailing::command::{MailingStep, MessageSend, MessageStop};
#[cfg(feature = "next")]
pub use crate::next::command::OrderAnnotate;
pub use crate::order::command::SupplyExtra;
pub use crate::order::command::{
    CancellationAsk, CancellationReject, LostAccount, OrderAddressSet, OrderCancel,
    OrderCancelWithRestock, OrderConfirm, OrderCreate, OrderCreateFor, OrderDeliver,
    OrderDeliverAt, OrderExchange, OrderHandOver, OrderRedirect, OrderReenter, OrderRefund,
    OrderReinstate, OrderReturn, OrderReturnLines, OrderShip, OrderUnpack, OrderWithdraw,
    OrdersAcknowledge, OrdersExport, OrdersPack, ReceivedLine, RequestedLine, ReturnReceive,
    ReturnReceiveExtra, ReturnReject, ReturnWithdraw, ShipTo, SlipPrint, StaffNoteSet,
    WithdrawalByCode, WithdrawalDecide, WithdrawalRecord,
};
pub use crate::order::reservation::{
    OrderCommit, OrderReserve, Reserve, ReserveExtra, WaitlistReserve, WishlistReserve,
};
pub use crate::order_archive::command::ArchiveCommit;
use crate::outcome::{Done, Refusal};
pub use crate::payment::command::{
    LinkAttemptReport, LinkReport, PaymentBegin, PaymentLook, PaymentReport, PaymentResolve,
    PaymentReview, PaymentSelect, PaymentSelectExtra, PaymentSettle, ProviderReport, RefundRetry,
    Resolution, SaleRefundRetry, Settlement, TransferAdd, TransferRecord, TransferReverse,
    TransferWaive,
};
pub use crate::payment::incident::IncidentReport;
pub use crate::payment::statement::StatementRecord;
pub use crate::payment::ways::{ProviderPause, ProvidersReport};
use crate::permission::Needs;
pub use crate::person::command::MailboxesFill;
pub use crate::product::command::{
    ProductChanges, ProductCreate, ProductSetStatus, ProductUpdate, VariantCreate,
    VariantCreateExtra,
};
pub use crate::reconciliation::command::{ReconciliationReport, ReconciliationRequest};
pub use crate::reminder::command::{
    NextDropAsk, NextDropCancel, NextDropStep, ReminderBook, ReminderCancel, ReminderStep,
};
pub use crate::restore::command::{
    CredentialsDrop, EffectsHold, EffectsRelease, LostPaymentClose, ReopeningReport, ReopeningStep,
    RestoreDeclare, RestorePointSet, RestoreSource, StaleDataReport, UnknownPaymentRefund,
};
use crate::rule::{Rule, Touch};
pub use crate::sale::command::{
    Allotment, NewVariant, SaleAllot, SaleCallOff, SaleClose, SaleCreate, SaleCreateExtra,
    SalePause, SaleResume, SaleUpdate, SaleUpdateExtra, SaleVariantAdd,
};
pub use crate::second_factor::command::{
    SecondFactorBegin, SecondFactorConfirm, SecondFactorRemove, SecondFactorRenew,
    SecondFactorReset, SecondFactorRestore,
};
pub use crate::second_factor::row::CheckedCode;
pub use crate::session::command::{
    SessionClose, SessionIssue, SessionOpen, SessionOpenWithCode, SessionRotate,
};
pub use crate::settings::command::{SettingsExtraUpdate, SettingsUpdate};
pub use crate::shop::command::{ShopUpdate, ZoneOffsetsSet};
pub use crate::shop_name::command::{FailureCause, NameChange, NameReport, OrderStep};
pub use crate::sign_in::command::{SignIn, SignInCode, SignInConfirm, SignInExtra, SignInRequest};
pub use crate::stock::command::{Adjustment, StockAdjust};
pub use crate::sweep::Tick;
pub use crate::test_clock::command::ClockAdvance;
pub use crate::throttle::command::LoginFail;
pub use crate::user::command::{
    AdminBootstrap, EmailChangeConfirm, EmailChangeExtra, EmailChangeRequest, NewCustomer,
    PasswordChange, PasswordReset, PasswordResetExtra, UserErase, UserManage, UserSignUp,
    UserUpdate, UserUpdateExtra,
};
pub use crate::waitlist::command::{WaitlistJoin, WaitlistLeave, WaitlistLower, WaitlistRemove};
pub use crate::webhook::command::{
    RoundEnd, WebhookCreate, WebhookRemove, WebhookReplay, WebhookReport, WebhookRotate,
    WebhookTest, WebhookUpdate,
};
pub use crate::wishlist::command::{WishlistClear, WishlistOrder, WishlistRemove, WishlistSet};

/// A request to change the state, as carried by one log entry.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Command {
    /// The sender.
    pub actor: Actor,
    /// Present when the client sent an idempotency key.
    pub receipt: Option<ReceiptKey>,
    /// The user data to store for a first-time customer. Present only if this command stores their first
    /// data, such as an order or an address.
    pub newcomer: Option<Box<NewCustomer>>,
    /// The version of the affected order that the sender last saw, as a precondition. Available from
    /// feature level 5.
    pub if_version: Option<u64>,
    /// The requested action.
    pub action: Action,
}

impl Command {
    /// Returns a command without an idempotency key or a precondition.
    pub const fn new(actor: Actor, action: Action) -> Self {
        Self { actor, receipt: None, newcomer: None, if_version: None, action }
    }

    /// Returns a command that a node sends by itself, such as a worker's report.
    pub const fn by_node(action: Action) -> Self {
        Self::new(Actor::Node, action)
    }
}

/// Declares the `Action` enum from a list of commands. Each item has the command's numeric tag, its
/// type, and the type of its `extra` field if it has one.
macro_rules! commands {
    ($($tag:literal $name:ident $(+ $extra:ident)?,)*) => {
        /// The requested action.
        #[derive(Clone, PartialEq, Eq, Debug)]
        #[expect(missing_docs, reason = "each variant holds the command of its name")]
        pub enum Action {
            $($name($name),)*
        }

        impl Action {
            /// Every command's tag and name.
            pub const ALL: &'static [(u16, &'static str)] = &[$(($tag, stringify!($name)),)*];

            /// Returns the name of the command's type, such as `OrderCreate`.
            pub const fn name(&self) -> &'static str {
                match self {
                    $(Self::$name(_) => stringify!($name),)*
                }
            }

            /// Returns the stable number that identifies this kind of command in the log.
            pub const fn tag(&self) -> u16 {
                match self {
                    $(Self::$name(_) => $tag,)*
                }
            }

            /// Returns the format version in which a cluster at feature level `level` encodes the
            /// command.
            pub fn version_at(&self, level: Level) -> u8 {
                match self {
                    $(Self::$name(_command) => <$name as Versioned>::version_at(level)
                        $(.saturating_add($extra::in_use(&_command.extra)))?,)*
                }
            }

            /// Returns the lowest feature level that accepts this command.
            pub fn since(&self) -> Level {
                match self {
                    $(Self::$name(command) => command.since()$(.max($extra::since(&command.extra)))?,)*
                }
            }

            /// Returns the permission that an actor needs to run this command.
            pub fn needs(&self) -> Needs {
                match self {
                    $(Self::$name(command) => command.needs(),)*
                }
            }

            /// Encodes the command's fields, without its tag, in the format version `version`.
            pub fn encode<E: Encoder>(&self, version: u8, encoder: E) -> E::Output {
                match self {
                    $(Self::$name(command) => {
                        $(if version > <$name as Versioned>::VERSION {
                            return encoder.value::<(_, &$extra)>(&(command, &command.extra));
                        })?
                        command.encode(version, encoder)
                    })*
                }
            }

            /// Decodes the fields of the command with this tag; `None` for a tag or a version of a
            /// later release.
            pub fn decode<D: Decoder>(
                tag: u16,
                version: u8,
                decoder: D,
            ) -> Option<Result<Self, D::Error>> {
                match tag {
                    $($tag if Self::knows(tag, version) => {
                        $(if version > <$name as Versioned>::VERSION {
                            let both = decoder.value::<($name, $extra)>();
                            return Some(both.map(|(it, extra)| Self::$name($name { extra, ..it })));
                        })?
                        <$name as Versioned>::decode(version, decoder).map(|it| it.map(Self::$name))
                    })*
                    _ => None,
                }
            }

            /// Returns whether this release reads a command with this tag and version.
            pub fn knows(tag: u16, version: u8) -> bool {
                match tag {
                    $($tag => {
                        let newest = usize::from(<$name as Versioned>::VERSION)
                            $(.saturating_add($extra::FEATURES.len()))?;
                        (1..=newest).contains(&version.into())
                    })*
                    _ => false,
                }
            }

            pub(crate) fn reason(&self) -> Option<&Sealed> {
                match self {
                    $(Self::$name(command) => command.reason(),)*
                }
            }

            pub(crate) fn touches(&self) -> Vec<Touch> {
                match self {
                    $(Self::$name(command) => command.touches(),)*
                }
            }

            pub(crate) fn sealed(&self) -> Option<&Sealed> {
                match self {
                    $(Self::$name(command) => command.sealed(),)*
                }
            }

            pub(crate) fn decide(
                &self,
                draft: &mut Draft<'_>,
                actor: Actor,
            ) -> Result<Done, Refusal> {
                match self {
                    $(Self::$name(command) => command.decide(draft, actor),)*
                }
            }
        }
    };
}

/// The list of commands. `more` holds the additional commands of the `next` build, a test build that
/// simulates a later release.
macro_rules! list_commands {
    ($($more:tt)*) => { commands! {
    1 ProductCreate,
    2 ProductUpdate,
    3 ProductSetStatus,
    4 StockAdjust,
    5 SaleCreate + SaleCreateExtra,
    6 SaleUpdate + SaleUpdateExtra,
    7 SaleAllot,
    8 SalePause,
    9 SaleResume,
    10 SaleClose,
    11 OrderCreate,
    12 OrderCancel,
    13 OrderShip,
    14 OrderDeliver,
    15 OrderConfirm,
    16 OrderReturn,
    17 ReturnReceive + ReturnReceiveExtra,
    18 PaymentSettle,
    19 SettingsUpdate,
    20 Tick,
    21 FeatureLevelRaise + RaiseExtra,
    22 OrderExtend,
    23 OutageEnd,
    30 WishlistSet,
    31 WishlistRemove,
    32 WishlistClear,
    33 WishlistOrder,
    34 AddressAdd,
    35 AddressUpdate,
    36 AddressRemove,
    40 KeyringCreate,
    41 MasterVersionAdd,
    42 MasterVersionActivate,
    43 MasterVersionRetire,
    44 ClusterKeyAdd,
    45 ClusterKeysStep,
    46 UsersRekey,
    47 ClusterChange,
    50 EmailCodeRequest,
    51 EmailCodeConfirm,
    52 UserSignUp,
    53 AdminBootstrap,
    54 UserUpdate + UserUpdateExtra,
    55 PasswordChange,
    56 PasswordReset + PasswordResetExtra,
    57 UserManage,
    58 UserErase,
    60 SessionOpen,
    61 LoginFail,
    62 SessionRotate,
    63 SessionClose,
    64 SessionIssue,
    65 ApiKeyCreate,
    66 ApiKeyRevoke,
    67 OrderCreateFor,
    70 EffectReport,
    71 EffectsHold,
    72 EffectsRelease,
    73 MailResend,
    80 OrderReveal,
    81 UserReveal,
    90 PaymentSelect + PaymentSelectExtra,
    91 PaymentBegin,
    92 PaymentLook,
    93 PaymentResolve,
    94 OrderRefund,
    95 ClockAdvance,
    96 ReconciliationRequest,
    97 ReconciliationReport,
    100 WaitlistJoin,
    101 WaitlistLeave,
    120 WebhookCreate,
    121 WebhookUpdate,
    122 WebhookRemove,
    123 WebhookRotate,
    124 WebhookTest,
    125 WebhookReplay,
    126 WebhookReport,
    130 AddressExport + AddressExportExtra,
    140 ArchiveCommit,
    150 PaymentReport,
    151 RefundRetry,
    152 PaymentReview,
    153 OrderAddressSet,
    154 ReturnReject,
    155 ReturnWithdraw,
    156 OrderReinstate + SupplyExtra,
    160 ShopUpdate,
    170 EmailChangeRequest,
    171 EmailChangeConfirm + EmailChangeExtra,
    180 VariantCreate + VariantCreateExtra,
    181 CountriesFill,
    185 ImageChunkPut,
    186 ImageAdd,
    187 ImageRemove,
    190 SecondFactorBegin,
    191 SecondFactorConfirm,
    192 SecondFactorRenew,
    193 SecondFactorRemove,
    194 SecondFactorReset,
    195 SecondFactorRestore,
    196 SessionOpenWithCode,
    200 DrawThrow,
    201 MailboxesFill,
    202 AccessCodesAdd,
    203 AccessCodesRevoke,
    210 MessageSend,
    211 MailingStep,
    212 SaleCallOff,
    213 SaleVariantAdd,
    214 WaitlistLower,
    215 OrderCancelWithRestock,
    216 OrderReturnLines,
    217 OrderExchange + SupplyExtra,
    218 SettingsExtraUpdate,
    219 WaitlistRemove,
    220 SignInRequest + SignInExtra,
    221 SignIn + SignInExtra,
    222 SignInConfirm,
    223 OrdersReveal,
    224 ImageShrink,
    225 IncidentReport,
    230 ConnectionSet,
    231 ConnectionRemove,
    232 InvitationCreate,
    233 InvitationRedeem,
    234 AcmeReport,
    235 CertificateRenew,
    236 CredentialsDrop,
    237 TransferRecord,
    238 SaleRefundRetry,
    239 OrderWithdraw,
    240 WithdrawalDecide,
    241 OrdersAcknowledge,
    242 MessageStop,
    243 LinkReport,
    250 AlarmReport,
    251 RestoreDeclare,
    252 ImageResize,
    253 NameChange,
    254 NameReport,
    255 InvitationRevoke,
    256 TransferAdd + SupplyExtra,
    257 TransferReverse,
    258 TransferWaive,
    259 WithdrawalRecord,
    260 WithdrawalByCode,
    261 ZoneOffsetsSet,
    262 DigestSend,
    263 OrdersSearch,
    264 ResponseStore,
    265 ReminderBook,
    266 ReminderCancel,
    267 ReminderStep,
    268 OrderReserve + ReserveExtra,
    269 WishlistReserve + ReserveExtra,
    270 WaitlistReserve + ReserveExtra,
    271 OrderCommit,
    272 RestorePointSet,
    273 StaleDataReport,
    274 UnknownPaymentRefund,
    275 KeyCopyConfirm,
    276 OrdersPack,
    277 OrderUnpack,
    278 CancellationAsk,
    279 CancellationReject,
    280 OrderDeliverAt,
    281 OrderRedirect,
    282 LinkAttemptReport,
    283 OrderReenter,
    284 ReopeningReport,
    285 LostPaymentClose,
    286 OrdersExport,
    287 StatementRecord,
    288 StaffNoteSet,
    289 SlipPrint,
    290 NextDropAsk,
    291 NextDropCancel,
    292 NextDropStep,
    293 OrderHandOver,
    294 ProvidersReport,
    295 ProviderPause,
    $($more)*
    } };
}

#[cfg(not(feature = "next"))]
list_commands! {}
#[cfg(feature = "next")]
list_commands! { 900 OrderAnnotate, }
