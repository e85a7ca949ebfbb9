//! TCP sockets: real ones, or those of the simulation.

#[cfg(not(simulation))]
pub(crate) use tokio::net::{TcpListener, TcpStream};

#[cfg(simulation)]
pub(crate) use crate::injection::simulation::{TcpListener, TcpStream};
